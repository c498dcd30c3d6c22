// Handlers for node administration: labels, taints, removal, rebalancing and the number of masters.
//
// Pure. Each handles a route of api/routes.cpp.
#pragma once

#include <string>
#include <vector>

#include "api/request.h"

namespace muster::agent {

// Parses arguments in kubectl's syntax. Labels: disk=ssd, old-. Taints: gpu=yes:NoSchedule, gpu-,
// gpu:NoSchedule-. Fails with InvalidArgument if an argument is malformed or both lists are empty.
[[nodiscard]] Result<MarkNode> parse_node_marks(const NodeName& node,
                                                const std::vector<std::string>& labels,
                                                const std::vector<std::string>& taints);

[[nodiscard]] ApiResponse label_node(Request& request);
[[nodiscard]] ApiResponse taint_node(Request& request);
[[nodiscard]] ApiResponse remove_node(Request& request);
[[nodiscard]] ApiResponse replace_node(Request& request);
[[nodiscard]] ApiResponse rebalance_status(const ViewRead& read);
[[nodiscard]] ApiResponse begin_rebalance(Request& request);
[[nodiscard]] ApiResponse stop_rebalance(Request& request);
[[nodiscard]] ApiResponse keep_masters(Request& request);

}  // namespace muster::agent
