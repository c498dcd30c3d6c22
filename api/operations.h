// Handlers for operations that need the coordinator and are more than a single command.
//
// Pure. Each handles a route of api/routes.cpp by sending a Task (api/http_ports.h) to
// the coordinator.
#pragma once

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse add_master(Request& request);
[[nodiscard]] ApiResponse remove_master(Request& request);
[[nodiscard]] ApiResponse transfer_coordination(Request& request);
[[nodiscard]] ApiResponse join_node(Request& request);
[[nodiscard]] ApiResponse certify_user(Request& request);
[[nodiscard]] ApiResponse rotate_ca(Request& request);
[[nodiscard]] ApiResponse rotate_gossip_key(Request& request);
[[nodiscard]] ApiResponse save_snapshot(Request& request);

// Another agent reads a snapshot from the coordinator in parts, so that its heartbeats are not
// delayed for long. The query is empty for the first part, and INDEX/OFFSET for the others. An
// empty part marks the end.
inline constexpr std::string_view kSnapshotPath = "/v1/snapshot";

}  // namespace muster::agent
