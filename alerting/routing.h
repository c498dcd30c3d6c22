// Routes an alert to receivers and integrations by its labels.
//
// Pure. It works like Alertmanager's dispatch/route.go: the first matching child route wins unless
// it sets `continue`, and a route is used itself when none of its children matches.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "alerting/alerting_config.h"
#include "base/model/alert_record.h"

namespace muster::alerting {

// Returns the matching routes in configuration order; never empty. Here and below, pointers to
// routes, receivers and integrations point into `config`.
[[nodiscard]] std::vector<const Route*> routes_of(const AlertingConfig& config,
                                                  const Labels& labels,
                                                  const WholeMatch& whole_match);

// Whether the route's time intervals allow notifications at `at`.
[[nodiscard]] bool is_open(const AlertingConfig& config, const Route& route, WallTime at);

// A flow id is a DeliveryPath::flow. Ids with the same group key and integration differ by less
// than this. Such flows come from duplicate routes and from escalation steps.
inline constexpr std::uint64_t kFlowsAlikeSpan = 1 << 16;

// The path from one alert group of a route to one integration.
struct DeliveryPath {
  // The path's id. It is the same on every master, and in every configuration that has this path.
  std::uint64_t flow = 0;
  const Route* route = nullptr;
  const Integration* to = nullptr;
  Duration after{0};  // non-zero for an escalation step
  Labels group;
  std::string group_key;
};
// Returns each path once. Escalations follow the other paths of their route. `record` may be null.
// If it shows that an older coordinator announced the alert in a group formed only from its labels,
// the alert stays in that group.
[[nodiscard]] std::vector<DeliveryPath> delivery_paths_of(const AlertingConfig& config,
                                                          const Alert& alert,
                                                          const WholeMatch& whole_match,
                                                          const AlertRecord* record = nullptr);
// Returns a pointer to the entry in `record` for this DeliveryPath::flow, or null if nothing was
// announced on that path.
[[nodiscard]] const NotificationRecord* find_notification_record(const AlertRecord& record,
                                                                 std::uint64_t flow);

// Returns the alert's group labels by the route's group_by. The label `instance` is instance_of().
[[nodiscard]] Labels group_of(const Route& route, const Alert& alert);

// Returns null if no receiver has this name.
[[nodiscard]] const Receiver* find_receiver(const AlertingConfig& config, const std::string& name);
// Finds the integration with the same receiver name and position as `other`, which belongs to a
// different configuration.
[[nodiscard]] const Integration* find_same_integration(const AlertingConfig& config,
                                                       const Integration& other);

}  // namespace muster::alerting
