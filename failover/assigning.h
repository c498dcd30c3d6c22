// Which assignments have changed, and what are they?
//
// Core. Goes from one state to the next at the cost of what has changed. Most of that is what
// agents report of their copies, and changes no assignment.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"

namespace muster::failover {

struct AssignmentChanges {
  std::vector<rpc::Assignment> items;  // new or changed
  std::vector<rpc::RemovedAssignment> removed;
  [[nodiscard]] bool empty() const { return items.empty() && removed.empty(); }
};

class Assigning {
 public:
  using Instances = std::set<InstanceId>;
  // Returns, by node, the instances whose assignments may be others than in the last state. The
  // first call returns none: there is no last state.
  [[nodiscard]] std::map<NodeName, Instances> follow(const ClusterState& state);
  // What the last follow() has changed of these.
  [[nodiscard]] AssignmentChanges changes_of(const Instances& instances) const;
  // As assignments_of() in failover/reconcile.h, in the newest state.
  [[nodiscard]] std::vector<rpc::Assignment> of(const NodeName& node) const;

 private:
  // Their versions, nodes, workloads and placements, with the index.
  ClusterState before_;
  ClusterState state_;
  std::set<std::pair<std::string, InstanceId>> leased_;  // instances with a lease, by workload
  bool followed_ = false;
};

}  // namespace muster::failover
