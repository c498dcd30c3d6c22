// Reconstructs the failover that followed each failure of a node.
//
// A pure function of ClusterState::decisions. The result points into those decisions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// The steps by which an instance replaced a lost instance. A step that has not happened yet is
// null.
struct Takeover {
  const Decision* placed = nullptr;   // it was placed, or chosen as the active member; never null
  const Decision* started = nullptr;  // it is starting, or being promoted
  const Decision* ready = nullptr;    // it is ready, or active
};

struct Failover {
  NodeName node;
  const Decision* suspected = nullptr;
  const Decision* failed = nullptr;   // never null
  const Decision* elected = nullptr;  // the election of a successor, if it was the coordinator
  std::vector<Takeover> takeovers{};  // in the order of the decisions
  std::size_t waiting = 0;  // the node's instances that are wanted and have no replacement yet
};

// Returns the last `limit` failovers, newest first. If `node` is not empty, returns only those of
// that node.
[[nodiscard]] std::vector<Failover> failovers(const ClusterState& state, const NodeName& node,
                                              std::size_t limit);

}  // namespace muster::failover
