// Converts the services and checks that are registered at one node into the form that agents
// receive.
//
// Pure; used by Listing. The cost is proportional to the node's registrations and checks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/service.h"

namespace muster::discovery {

// Keyed by service ID. The checks of the node itself have the empty ID.
using ChecksByOwner = std::map<std::string, std::vector<ListedCheck>>;
[[nodiscard]] ChecksByOwner listed_checks(const ClusterState& state, const NodeName& node);

[[nodiscard]] Health worst_of(const std::vector<ListedCheck>& checks);

// `node_health` is the worst_of() the checks of the node itself.
[[nodiscard]] Endpoint registered_endpoint(const Registration& service,
                                           std::vector<ListedCheck> checks, const NodeRecord& node,
                                           Health node_health);
[[nodiscard]] ListedNode listed_node(const NodeRecord& node, std::vector<ListedCheck> checks);

}  // namespace muster::discovery
