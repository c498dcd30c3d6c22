// The JSON API for config sets and secrets, and for the files and settings that a node has from
// them.
//
// Pure. Each handles a route of api/routes.cpp. No response contains the value of a secret.
#pragma once

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse config_set_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_config_set(const ViewRead& read);  // the ETag is the version
[[nodiscard]] ApiResponse config_set_versions(const ViewRead& read);
[[nodiscard]] ApiResponse secret_list(const ViewRead& read);
[[nodiscard]] ApiResponse secret_versions(const ViewRead& read);
// Local data of this agent:
[[nodiscard]] ApiResponse instance_file_list(const ViewRead& read);
[[nodiscard]] ApiResponse own_settings(Request& request);
[[nodiscard]] ApiResponse settings_of(const HttpPorts& agent);

// Defined in config_sets_writes.cpp:
[[nodiscard]] ApiResponse put_config_set(Request& request);
[[nodiscard]] ApiResponse revert_config_set(Request& request);
[[nodiscard]] ApiResponse delete_config_set(Request& request);
[[nodiscard]] ApiResponse pause_agents(Request& request);
[[nodiscard]] ApiResponse resume_agents(Request& request);
[[nodiscard]] ApiResponse promote_agents(Request& request);
[[nodiscard]] ApiResponse put_secret(Request& request);
[[nodiscard]] ApiResponse put_secrets(Request& request);  // several secrets atomically
[[nodiscard]] ApiResponse delete_secret(Request& request);

}  // namespace muster::agent
