// Handlers for an agent's local data that is not in a View, such as metrics, logs and history.
//
// Pure. Each handles a route of api/routes.cpp.
#pragma once

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse metrics_text(Request& request);
[[nodiscard]] ApiResponse api_description(Request& request);
// Returns the caller's identity, as this agent sees it.
[[nodiscard]] ApiResponse caller_identity(Request& request);
// The output of instances.
[[nodiscard]] ApiResponse stored_log_list(Request& request);
[[nodiscard]] ApiResponse one_log(Request& request);
// The metrics history of this node.
[[nodiscard]] ApiResponse node_history(Request& request);
[[nodiscard]] ApiResponse recorded_series(Request& request);

[[nodiscard]] ApiResponse web_ui_file(Request& request);
[[nodiscard]] ApiResponse live_stream(Request& request);
// read_from_node() handles a route with Source::Node, and forwards the read if it names another
// node. answer_as_node() builds the response on the named node, and may block on its disk.
[[nodiscard]] ApiResponse read_from_node(Request& request);
[[nodiscard]] ApiResponse answer_as_node(const HttpPorts& agent, std::string_view path,
                                         std::string_view query);

}  // namespace muster::agent
