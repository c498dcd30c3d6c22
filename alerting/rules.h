// What is wrong with the cluster now? Evaluates the built-in rules.
//
// Pure. The same state and time give the same alerts on every master, so that a new coordinator
// goes on where the old one stopped.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/rule_candidates.h"
#include "base/model/brakes.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Every alert, its severities, and every label that an alert may have.
inline constexpr std::array<std::string_view, 18> kAlertNames{"AddressConflict",
                                                              "BrakeEngaged",
                                                              "ConfigurationReverted",
                                                              "CoordinatorChanged",
                                                              "GroupFailedOver",
                                                              "JobFailed",
                                                              "JobLate",
                                                              "NoActiveCopy",
                                                              "NodeFailed",
                                                              "NodeFlapping",
                                                              "OnReleaseFailed",
                                                              "PlannerSuspended",
                                                              "QuorumLost",
                                                              "RolloutFailed",
                                                              "WorkloadFailing",
                                                              "WorkloadFlapping",
                                                              "WorkloadGivenUp",
                                                              "WorkloadUnplaceable"};
inline constexpr std::array<std::string_view, 2> kSeverities{"critical", "warning"};
inline constexpr std::array<std::string_view, 3> kFreeTextLabels{"check", "component",
                                                                 "integration"};
inline constexpr std::array<std::string_view, 8> kAlertLabels{
    "alertname", "cluster", "from", "node", "severity", "to", "workload", "zone"};

// Of WorkloadUnplaceable and WorkloadDown. One more alert, without the label `workload`, stands for
// the rest.
inline constexpr std::size_t kAlertsOfRuleMax = 1000;

struct RuleOptions {
  std::string cluster;             // label "cluster" of every alert
  std::uint32_t restarts_min = 3;  // of one copy, before its crash loop is an alert
  Duration unready_for = std::chrono::seconds(60);  // of one copy, before it is an alert
  // A copy that crash-looped counts as well again after so long in Phase::Ready, so that a loop
  // with a short good moment in it is one alert and not many.
  Duration settled_after = std::chrono::seconds(60);
  Duration coordinator_changed_for = std::chrono::seconds(60);  // then that alert resolves
  Brakes brakes{};
  Duration inactive_for = std::chrono::seconds(15);  // no copy is active, before it is an alert
};

// Everything that fires now, ordered by alertname, then by what it is about:
//   AddressConflict     another host answers for a floating IP that an instance has
//   BrakeEngaged        so many nodes have failed that their work is not moved
//   ConfigurationReverted  a version of the agents' was taken back, and none was put since
//   CoordinatorChanged  for a while after an election that changed the coordinator
//   GroupFailedOver     a failure made another copy the active one, and nobody has acknowledged it
//   JobFailed           its last run that has ended
//   JobLate             a scheduled time was missed and no run has begun since, or one is overdue
//   NoActiveCopy        for a while no copy is active of a workload that has_active()
//   NodeFailed          a node's state is Failed, and BrakeEngaged does not stand for it
//   NodeFlapping        its flap budget is spent
//   OnReleaseFailed     the hook has failed, and nobody has acknowledged it
//   RolloutFailed       it is paused, and not by an operator
//   WorkloadFailing     a copy crash-loops, was refused by its node, does not get ready, was moved
//                       for that and is not settled yet, or is a job that failed for good
//   WorkloadFlapping    its flap budget is spent
//   WorkloadGivenUp     a copy failed as often as it may, and nobody tries it again
//   WorkloadUnplaceable a copy finds no node, unless the workload is served and lacks only the
//                       instances of nodes in maintenance
// Time alone makes some of them begin and end: call it on every change and once a second. Who
// does so hands in the same `known` each time, which changes nothing but the cost.
[[nodiscard]] std::vector<Alert> evaluate(const ClusterState& state, WallTime now,
                                          const RuleOptions& options,
                                          RuleCandidates* known = nullptr);

// Why evaluate() marks the alert with these labels as muted: "maintenance" of the node that it is
// about, or "brake" for a NodeFailed that was told before the brake engaged. Empty: it does not.
[[nodiscard]] std::string_view muted_by(const ClusterState& state, const Labels& labels);

[[nodiscard]] Labels node_failed_labels(const std::string& cluster, const NodeInfo& node);

// What a coordinator reports when it runs without its planner. `workload`: the one that was being
// planned; may be empty.
[[nodiscard]] Alert planner_suspended(const std::string& cluster, const std::string& workload,
                                      std::string description, WallTime since);

// What a master says of itself when it cannot reach a quorum. `master` is the node's name, and
// `stopping` the result of workloads_needing_quorum() for its last state.
[[nodiscard]] Alert quorum_lost(const std::string& cluster, const NodeName& master, WallTime since,
                                const std::vector<std::string>& stopping = {});
[[nodiscard]] std::vector<std::string> workloads_needing_quorum(const ClusterState& state);

}  // namespace muster::alerting
