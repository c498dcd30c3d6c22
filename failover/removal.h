// Decides the next step for each node that an admin has removed.
//
// A pure function. The node is drained, and then its agent is ordered to leave. When the node is
// gone, its certificate is revoked and its record is deleted. If the node does not leave, its
// certificate is revoked a while after the deadline of the drain.
#pragma once

#include <set>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::failover {

struct Removals {
  std::set<NodeName> dismissed;
  std::vector<CommandBody> commands;
  WallTime again{};  // see Plan::again
};
[[nodiscard]] Removals removals(const ClusterState& state, WallTime at);

}  // namespace muster::failover
