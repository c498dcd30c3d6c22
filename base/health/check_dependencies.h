// Decides whether a check that is not passing is explained by a check that it depends on.
//
// Pure. `vote` is the result of the node in question if the check has a state per node, and null
// otherwise.
#pragma once

#include <vector>

#include "base/model/cluster_state.h"

namespace muster {

// Returns the most distant of the transitive dependencies whose failure explains the result, or
// null if there is none.
[[nodiscard]] const CheckRecord* explaining_check(const ClusterState& state,
                                                  const CheckObservations& observations,
                                                  const CheckRecord& record, const CheckVote* vote);

// The workloads that the check depends on, also through other checks, and the workload whose
// endpoint it probes. Nearest first.
[[nodiscard]] std::vector<const WorkloadRecord*> workloads_behind(const ClusterState& state,
                                                                  const CheckRecord& record);

// The failed node whose address the check probes; null if there is none.
[[nodiscard]] const NodeRecord* failed_target_of(const ClusterState& state, const CheckSpec& spec);

// Whether the check's alert must not fire yet, because a dependency is failing, may be about to
// fail, or has only just recovered.
[[nodiscard]] bool waits_for_dependency(const ClusterState& state,
                                        const CheckObservations& observations,
                                        const CheckRecord& record, const CheckVote* vote,
                                        WallTime now);

}  // namespace muster
