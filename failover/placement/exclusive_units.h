// Lists, for each node, the units of the exclusive workloads that it could run.
//
// Core. It follows the replicated state; the cost is proportional to the changes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"

namespace muster::failover {

class ExclusiveUnits {
 public:
  // Returns the nodes for which of() may have changed.
  [[nodiscard]] std::vector<NodeName> follow(const ClusterState& state);
  [[nodiscard]] std::vector<rpc::ExclusiveUnit> of(const NodeName& node) const;

 private:
  CowMap<std::string, WorkloadRecord> workloads_;
  CowMap<NodeName, NodeRecord> nodes_;
  std::set<std::string> names_;  // of the workloads with such a unit
};

}  // namespace muster::failover
