// Decides whether a check that does not pass is explained by a check that it depends on.
//
// Pure. `vote`: the node in question, if each node has its own state; else null.
#pragma once

#include "base/model/cluster_state.h"

namespace muster::alerting {

// The failing check that is furthest up among its dependencies; null: none fails.
[[nodiscard]] const CheckRecord* failing_dependency(const ClusterState& state,
                                                    const CheckRecord& record);

// Its alert must not begin yet: a dependency fails, may be about to, or has only just recovered.
[[nodiscard]] bool waits_for_dependency(const ClusterState& state,
                                        const CheckObservations& observations,
                                        const CheckRecord& record, const CheckVote* vote,
                                        WallTime now);

}  // namespace muster::alerting
