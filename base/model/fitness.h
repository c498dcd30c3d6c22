// Decides whether a node is fit to run a workload, based on its conditions and past failures, and
// whether an instance counts as ready.
//
// Pure functions. The planner and the alert rules must agree on them.
#pragma once

#include <string>

#include "base/model/brakes.h"
#include "base/model/cluster_state.h"

namespace muster {

// The node's first condition whose traits have the flag `consequence` set, or null if there is
// none.
[[nodiscard]] const NodeCondition* condition_that(const NodeRecord& node,
                                                  bool ConditionTraits::*consequence);
// Whether the node has a condition that affects every workload.
[[nodiscard]] bool is_unhealthy(const NodeRecord& node);
[[nodiscard]] const NodeCondition* link_condition(const NodeRecord& node,
                                                  std::string_view interface);
// The node's condition for an interface of the spec's floating IPs, or null if there is none.
[[nodiscard]] const NodeCondition* link_condition(const NodeRecord& node, const WorkloadSpec& spec);
[[nodiscard]] std::string conditions_text(const NodeConditions& conditions);

[[nodiscard]] inline bool cannot_start(const InstanceStatus& status) {
  return status.phase == Phase::Refused || status.cannot_start;
}
// The start failure of this revision on this node. Null if there is none, or if the node has
// recovered since.
[[nodiscard]] const StartFailure* start_failure(const WorkloadRecord& record,
                                                std::uint64_t revision, const NodeRecord& node);
[[nodiscard]] bool is_recent(const StartFailure& failure, WallTime now);
// Lists the recorded start failures of the revision as "n1: ...; n2: ...".
[[nodiscard]] std::string start_failures_text(const WorkloadRecord& record, std::uint64_t revision);

// Whether the node is chosen last, because workloads keep failing on it or the node itself keeps
// failing.
[[nodiscard]] bool is_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now);
// A human-readable reason; empty if the node is not avoided.
[[nodiscard]] std::string why_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now);
inline constexpr std::size_t kLostWorkUntilAvoided = 2;

[[nodiscard]] inline bool has_served(const Placement& placement) {
  return placement.was_ready || placement.status.phase == Phase::Ready;
}

// How long a process may take until it first passes its liveness probe. 0 if the workload says how
// long a start takes, with a startup probe or an initial delay.
[[nodiscard]] Duration first_start_allowance(const WorkloadSpec& spec);

// Whether the nodes of its instances are remembered: for keeps_data(), or for an image's VOLUME.
[[nodiscard]] bool has_homes(const WorkloadRecord& record);
[[nodiscard]] bool has_image_volumes(const WorkloadRecord& record);
// Whether an instance ends before its successor starts on the same node. An image's VOLUME asks for
// that only in a rollout.
[[nodiscard]] bool is_replaced_at_home(const WorkloadRecord& record);
[[nodiscard]] ImageBuilds image_builds_of(const WorkloadRecord& record, std::uint64_t revision);

// Whether the instance may go on without a renewal of its lease, as far as the masters know.
[[nodiscard]] bool may_run_unfenced(const Placement& placement);
// Says that a successor waits for such an instance, and names the two ways on.
[[nodiscard]] std::string unfenced_holder_text(const Placement& placement);

// Whether no instance on another node may get the lease before this one's release has succeeded.
[[nodiscard]] bool holds_successor_back(const ClusterState& state, const Placement& placement);
// The instance whose onRelease an instance on `node` must wait for; null if there is none.
[[nodiscard]] const Placement* release_awaited(const ClusterState& state,
                                               const std::string& workload, const NodeName& node);
// The node that keeps or gets back the lease, because onRelease has failed there.
struct Callback {
  NodeName node{};           // empty if there is none
  bool is_required = false;  // no other node can get the lease
};
[[nodiscard]] Callback callback_of(const ClusterState& state, const WorkloadRecord& record,
                                   WallTime now);
// The reason for `muster workloads` why an instance stays on that node.
[[nodiscard]] std::string called_off_text(const WorkloadRecord& record, const NodeName& node);

// An instance without a probe enters Phase::Ready as soon as it runs, but counts_as_ready() is true
// only after this time.
inline constexpr std::chrono::seconds kUnprobedCountsAfter{3};
// The time from which the instance counts as ready. Pre: its phase is Ready, and it runs `spec`.
[[nodiscard]] WallTime ready_counts_at(const WorkloadSpec& spec, const Placement& placement);
[[nodiscard]] bool counts_as_ready(const WorkloadSpec& spec, const Placement& placement,
                                   WallTime now);
// How long the instance took to become ready, measured or estimated. Pre: it is or has been ready.
[[nodiscard]] std::uint32_t start_ms_of(const Placement& placement);

}  // namespace muster
