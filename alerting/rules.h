// What is wrong with the cluster now? Evaluates the built-in rules.
//
// Pure. The same state and time give the same alerts on every master, so that a new coordinator
// goes on where the old one stopped.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/builtin_alerts.h"
#include "alerting/rule_candidates.h"
#include "base/health/health.h"
#include "base/model/brakes.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Of WorkloadUnplaceable and WorkloadDown. One more alert, without the label `workload`, stands for
// the rest.
inline constexpr std::size_t kAlertsOfRuleMax = 1000;

struct RuleOptions {
  std::string cluster;                            // label "cluster" of every alert
  std::uint32_t restarts_min = kLoopRestartsMin;  // of one copy, before its crash loop is an alert
  Duration unready_for = std::chrono::seconds(60);  // of one copy, before it is an alert
  // A copy that crash-looped counts as well again after so long in Phase::Ready, so that a loop
  // with a short good moment in it is one alert and not many.
  Duration settled_after = kLoopSettledAfter;
  Duration coordinator_changed_for = std::chrono::seconds(60);  // then that alert resolves
  Brakes brakes{};
  Duration inactive_for = std::chrono::seconds(15);  // no copy is active, before it is an alert
};

// Every alert of BuiltinAlert::Source::State that fires now, apart from QuorumLost; ordered by
// alertname, then by what it is about. docs/reference/alerting.md says when each fires.
// Time alone makes some of them begin and end: call it on every change and once a second. Who
// does so hands in the same `known` each time, which changes nothing but the cost.
[[nodiscard]] std::vector<Alert> evaluate(const ClusterState& state, WallTime now,
                                          const RuleOptions& options,
                                          RuleCandidates* known = nullptr);

// Why evaluate() marks the alert with these labels as muted: "maintenance" of the node that it is
// about, or "brake" for a NodeFailed that was told before the brake engaged. Empty: it does not.
[[nodiscard]] std::string_view muted_by(const ClusterState& state, const Labels& labels);

// Returns null unless the alert is recorded as firing.
[[nodiscard]] const AlertRecord* record_firing(const ClusterState& state, const Alert& alert);

[[nodiscard]] Labels node_failed_labels(const std::string& cluster, const NodeInfo& node);

// What a coordinator reports when it runs without its planner. `workload`: the one that was being
// planned; may be empty.
[[nodiscard]] Alert planner_suspended(const std::string& cluster, const std::string& workload,
                                      std::string description, WallTime since);

// QuorumLost fires when a master has had no leader for this long. A shorter time may be a blip of
// its own link, while the other masters go on.
inline constexpr std::chrono::seconds kLeaderlessFor = kPersonWaits;
// What a master says of itself when it cannot reach a quorum. `master` is the node's name, and
// `stopping` the result of workloads_needing_quorum() for its last state. `is_alone`: there are
// other masters, and it reaches none of them.
[[nodiscard]] Alert quorum_lost(const std::string& cluster, const NodeName& master, WallTime since,
                                const std::vector<std::string>& stopping = {},
                                bool is_alone = false);
[[nodiscard]] std::vector<std::string> workloads_needing_quorum(const ClusterState& state);

}  // namespace muster::alerting
