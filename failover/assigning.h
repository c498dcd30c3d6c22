// Whose assignments may have changed, and what are they?
//
// Core. Goes from one state to the next at the cost of what has changed. Most of that is what
// agents report of their copies, and changes no assignment.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "base/model/rpc.h"

namespace muster::failover {

class Assigning {
 public:
  // Returns the nodes whose record, or whose assignments, may be others than in the last state.
  [[nodiscard]] std::set<NodeName> follow(const ClusterState& state);
  // As assignments_of() in failover/reconcile.h, in that state.
  [[nodiscard]] std::vector<rpc::Assignment> of(const NodeName& node) const;

 private:
  ClusterState state_;  // its nodes, workloads and placements, with their index
};

}  // namespace muster::failover
