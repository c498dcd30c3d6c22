// Which images does a node pull before it needs them?
//
// A pure function of the replicated state.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// By node, those of workloads with `prefetch` of which it would get an instance if one of the nodes
// that have them failed now. Each once, in order.
[[nodiscard]] std::map<NodeName, std::vector<std::string>> images_ahead(const ClusterState& state);

}  // namespace muster::failover
