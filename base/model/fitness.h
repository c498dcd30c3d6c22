// Can a node run a workload, by its conditions and by what has failed there?
//
// Pure functions. The planner and the alert rules must agree on them.
#pragma once

#include <string>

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

}  // namespace muster
