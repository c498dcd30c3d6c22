// How are an admin's words about nodes answered: labels, taints, removal, balance, masters?
//
// Pure; each answers a route of agent/api/routes.cpp.
#pragma once

#include <string>
#include <vector>

#include "agent/api/request.h"

namespace muster::agent {

// Of words as kubectl has them: disk=ssd, old-; gpu=yes:NoSchedule, gpu-, gpu:NoSchedule-.
// InvalidArgument: one is none, or there are none.
[[nodiscard]] Result<MarkNode> marks_of(const NodeName& node,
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
