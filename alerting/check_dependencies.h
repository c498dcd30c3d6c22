// Decides whether a check that is not passing is explained by a check that it depends on.
//
// Pure. `vote` is the result of the node in question if the check has a state per node, and null
// otherwise.
#pragma once

#include "base/model/cluster_state.h"

namespace muster::alerting {

// Returns the most distant failing check among the transitive dependencies, or null if none fails.
[[nodiscard]] const CheckRecord* failing_dependency(const ClusterState& state,
                                                    const CheckRecord& record);

// Whether the check's alert must not fire yet, because a dependency is failing, may be about to
// fail, or has only just recovered.
[[nodiscard]] bool waits_for_dependency(const ClusterState& state,
                                        const CheckObservations& observations,
                                        const CheckRecord& record, const CheckVote* vote,
                                        WallTime now);

}  // namespace muster::alerting
