// What is the next step for nodes that an admin has removed?
//
// Pure. One is drained; then its agent is told to leave; when it is gone it is revoked and
// forgotten. One that does not go is revoked a while after the deadline of its drain.
#pragma once

#include <set>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::failover {

struct Removals {
  std::set<NodeName> dismissed;
  std::vector<CommandBody> commands;
  WallTime again{};  // as Plan::again
};
[[nodiscard]] Removals removals(const ClusterState& state, WallTime at);

}  // namespace muster::failover
