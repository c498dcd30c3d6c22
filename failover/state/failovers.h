// What followed from each failure of a node?
//
// A pure function of ClusterState::decisions; what it returns points into them.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// A copy that took the place of one that was lost. Null: that step has not come.
struct Takeover {
  const Decision* placed = nullptr;   // or was chosen as the active one; never null
  const Decision* started = nullptr;  // ... is being promoted
  const Decision* ready = nullptr;    // ... is active
};

struct Failover {
  NodeName node;
  const Decision* suspected = nullptr;
  const Decision* failed = nullptr;   // never null
  const Decision* elected = nullptr;  // its successor, if it was the coordinator
  std::vector<Takeover> takeovers{};  // as they were decided
  std::size_t waiting = 0;  // of its copies, those that are wanted and have no replacement now
};

// The last `limit`, newest first; only those of `node` unless that is empty.
[[nodiscard]] std::vector<Failover> failovers(const ClusterState& state, const NodeName& node,
                                              std::size_t limit);

}  // namespace muster::failover
