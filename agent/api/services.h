// The JSON API for services. Any agent responds from its own service list.
//
// Pure. docs/openapi.yaml describes the fields. The status is 503 until the agent has received its
// first list.
#pragma once

#include "agent/api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse service_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_service(const ViewRead& read);
// Targets for Prometheus' http_sd: the running instances of ?service=.
[[nodiscard]] ApiResponse service_targets(const ViewRead& read);
[[nodiscard]] ApiResponse no_service_list();

}  // namespace muster::agent
