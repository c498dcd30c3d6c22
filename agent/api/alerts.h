// How does the JSON API show what is wrong with the cluster now, and who is told?
//
// Pure; each function with a ViewRead or a Request answers a route of agent/api/routes.cpp.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "agent/api/request.h"
#include "alerting/delivery.h"
#include "alerting/muting.h"

namespace muster::agent {

inline constexpr std::array<std::string_view, 4> kAlertStates{"active", "acknowledged", "inhibited",
                                                              "silenced"};

struct ShownAlert {
  std::string id;  // its fingerprint
  alerting::Alert alert;
  const AlertRecord* record = nullptr;  // in the view's state; null: it is not written down (yet)
  alerting::Muted muted{};
  std::string_view state{};  // the last of kAlertStates that is true of it
};
// Everything that fires now, whether or not there is a receiver; the same on every master but for
// its own QuorumLost. By name, node and workload. Pre: view.master.
[[nodiscard]] std::vector<ShownAlert> alerts_now(const View& view);
// Of all parameters `filter`, in Alertmanager's notation. InvalidArgument: one is none.
// `bare_commas`: one that is no list is one matcher with commas in its value, as to Alertmanager.
[[nodiscard]] Result<alerting::Matchers> filter_of(const ViewRead& read, bool bare_commas = false);
[[nodiscard]] nlohmann::json alert_json(const ShownAlert& one, WallTime now);
// With who has been told of it. Null: none that fires has an id that begins so, or several have.
[[nodiscard]] nlohmann::json alert_details(const View& view, const std::string& id);
// {"routes": [...]}: who would be told of an alert with these labels.
[[nodiscard]] nlohmann::json routes_json(const alerting::Document& document,
                                         const alerting::Labels& labels,
                                         const alerting::WholeMatch& whole_match, WallTime now);
// Of words LABEL=VALUE. InvalidArgument: one is none.
[[nodiscard]] Result<alerting::Labels> labels_in(const std::vector<std::string>& words);

[[nodiscard]] ApiResponse alert_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_alert(const ViewRead& read);
[[nodiscard]] ApiResponse alert_document(const ViewRead& read);  // without its secrets
[[nodiscard]] ApiResponse alert_routes(const ViewRead& read);

// The agent that is asked passes a test on to the coordinator, as a read of this path whose query
// is the receiver's name. No route has it, so that only admins may.
inline constexpr std::string_view kTestPath = "/v1/receivers";
[[nodiscard]] ApiResponse test_receiver(Request& request);
using TestOutcomes = std::map<std::string, alerting::DeliveryOutcome>;  // by Integration::name
[[nodiscard]] ApiResponse test_response(const NodeName& from, const TestOutcomes& outcomes);

}  // namespace muster::agent
