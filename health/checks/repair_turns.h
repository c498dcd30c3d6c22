// Decides whether a node may run a check's onFailure now. A repair is a rollout: one node at a
// time, and none while a dependency fails.
//
// Pure. The nodes report that they repair, so a new coordinator needs no record of it.
#pragma once

#include "base/model/cluster_state.h"

namespace muster::health {

enum class RepairTurn {
  Wait,
  IfDead,  // a unit that does not run serves nobody, so its restart needs no turn
  Granted,
};

// Pre: `observations` has the node.
[[nodiscard]] RepairTurn turn_of(const ClusterState& state, const CheckObservations& observations,
                                 const CheckRecord& record, const NodeName& node, WallAnchor now);

}  // namespace muster::health
