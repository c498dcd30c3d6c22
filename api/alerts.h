// The JSON API for alerts: which alerts are firing, and which receivers are notified.
//
// Pure. Each function that takes a ViewRead or a Request handles a route of api/routes.cpp.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "alerting/delivery.h"
#include "alerting/muting.h"
#include "api/request.h"

namespace muster::agent {

inline constexpr std::array<std::string_view, 4> kAlertStates{"active", "acknowledged", "inhibited",
                                                              "silenced"};

struct ShownAlert {
  std::string id;  // the alert's fingerprint
  alerting::Alert alert;
  const AlertRecord* record = nullptr;  // points into the view's state; null if not stored (yet)
  alerting::Muted muted{};
  std::string_view state{};              // the last entry of kAlertStates that applies
  std::string_view token_description{};  // of the token that has acknowledged the alert
};
// Returns all firing alerts, with or without a receiver, sorted by name, node and workload. The
// result is the same on every master, except for that master's own QuorumLost. Pre: view.master.
[[nodiscard]] std::vector<ShownAlert> alerts_now(const View& view);
// Parses all `filter` parameters, in Alertmanager's notation. Fails with InvalidArgument. With
// `bare_commas`, a filter that is not a valid list is read as one matcher with commas in its value,
// as Alertmanager does.
[[nodiscard]] Result<alerting::Matchers> filter_of(const ViewRead& read, bool bare_commas = false);
[[nodiscard]] nlohmann::json alert_json(const ShownAlert& one, WallTime now);
// Returns an alert with its notification status. Returns null unless the ID of exactly one firing
// alert starts with `id`.
[[nodiscard]] nlohmann::json alert_details(const View& view, const std::string& id);
// Returns {"routes": [...]}: the receivers that an alert with these labels would be sent to.
[[nodiscard]] nlohmann::json routes_json(const alerting::AlertingConfig& config,
                                         const alerting::Labels& labels,
                                         const alerting::WholeMatch& whole_match, WallTime now);
// Parses LABEL=VALUE arguments. Fails with InvalidArgument if an argument is malformed.
[[nodiscard]] Result<alerting::Labels> labels_in(const std::vector<std::string>& words);

[[nodiscard]] ApiResponse alert_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_alert(const ViewRead& read);
[[nodiscard]] ApiResponse get_alerting_config(const ViewRead& read);  // without secrets
[[nodiscard]] ApiResponse alert_routes(const ViewRead& read);

// An agent forwards a receiver test to the coordinator as a read of this path, with the receiver's
// name as the query. The path has no route, so only admins may read it.
inline constexpr std::string_view kTestPath = "/v1/receivers";
[[nodiscard]] ApiResponse test_receiver(Request& request);
using TestOutcomes = std::map<std::string, alerting::DeliveryOutcome>;  // by Integration::name
[[nodiscard]] ApiResponse test_response(const NodeName& from, const TestOutcomes& outcomes);

}  // namespace muster::agent
