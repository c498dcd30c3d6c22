// Can a node run a workload, by its conditions and by what has failed there?
//
// Pure functions. The planner and the alert rules must agree on them.
#pragma once

#include <string>

#include "base/model/brakes.h"
#include "base/model/cluster_state.h"

namespace muster {

// It has a condition that concerns every workload.
[[nodiscard]] bool is_sick(const NodeRecord& node);
[[nodiscard]] const NodeCondition* link_trouble(const NodeRecord& node, std::string_view interface);
// What is wrong there with an interface of the spec's floating IPs; null: nothing.
[[nodiscard]] const NodeCondition* link_trouble(const NodeRecord& node, const WorkloadSpec& spec);
[[nodiscard]] std::string conditions_text(const NodeConditions& conditions);

[[nodiscard]] inline bool cannot_start(const InstanceStatus& status) {
  return status.phase == Phase::Refused || status.cannot_start;
}
// That of this revision on this node, unless the node has recovered since; null: none.
[[nodiscard]] const StartFailure* start_failure(const WorkloadRecord& record,
                                                std::uint64_t revision, const NodeRecord& node);
[[nodiscard]] bool is_recent(const StartFailure& failure, WallTime now);
// "n1: ...; n2: ..." of all that are on record for the revision.
[[nodiscard]] std::string start_failures_text(const WorkloadRecord& record, std::uint64_t revision);

// Work keeps failing on it, or it keeps failing itself: it is chosen last.
[[nodiscard]] bool is_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now);
// For people; empty: it is not.
[[nodiscard]] std::string why_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now);
inline constexpr std::size_t kLostWorkUntilAvoided = 2;

// By its own status, it answers clients.
[[nodiscard]] bool is_serving(const WorkloadSpec& spec, const InstanceStatus& status);
// Clients can reach it, as far as the masters know.
[[nodiscard]] bool is_reachable(const ClusterState& state, const WorkloadSpec& spec,
                                const Placement& instance);
[[nodiscard]] UptimeHistory history_of(const ClusterState& state, const WorkloadRecord& record,
                                       WallTime now);

// Without a probe an instance is ready as soon as it runs. That counts once it has lasted so long.
inline constexpr std::chrono::seconds kUnprobedCountsAfter{3};
// From when its being ready counts. Pre: its phase is Ready, and it runs `spec`.
[[nodiscard]] WallTime ready_counts_at(const WorkloadSpec& spec, const Placement& copy);
[[nodiscard]] bool counts_as_ready(const WorkloadSpec& spec, const Placement& copy, WallTime now);
// How long it needed, or may have. Pre: it is ready, or has been.
[[nodiscard]] std::uint32_t start_ms_of(const Placement& copy);

}  // namespace muster
