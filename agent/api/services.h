// What is answered about services? By any agent, from its own list.
//
// Pure; docs/openapi.yaml has the fields. 503 until an agent has its first list.
#pragma once

#include "agent/api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse service_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_service(const ViewRead& read);
// For Prometheus' http_sd: the copies of ?service= whose program runs.
[[nodiscard]] ApiResponse service_targets(const ViewRead& read);
[[nodiscard]] ApiResponse no_service_list();

}  // namespace muster::agent
