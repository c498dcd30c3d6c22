// Finds the assignments that have changed from one cluster state to the next.
//
// Core. The cost is proportional to the changes in the state. Most of those are status reports of
// instances, which change no assignment.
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

class AssignmentTracker {
 public:
  using Instances = std::set<InstanceId>;
  // Returns, by node, the instances whose assignments may differ from those in the previous state.
  // The first call returns none, because there is no previous state.
  [[nodiscard]] std::map<NodeName, Instances> follow(const ClusterState& state);
  // Returns how the last follow() changed the assignments of these instances.
  [[nodiscard]] AssignmentChanges changes_of(const Instances& instances) const;
  // Like assignments_of() in failover/reconcile.h, for the newest state.
  [[nodiscard]] std::vector<rpc::Assignment> of(const NodeName& node) const;

 private:
  // Both states hold only the version, nodes, workloads, placements and instance index.
  ClusterState before_;
  ClusterState state_;
  std::set<std::pair<std::string, InstanceId>> leased_;  // instances with a lease, by workload
  bool followed_ = false;
};

}  // namespace muster::failover
