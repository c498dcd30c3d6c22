// The JSON API for services. Any agent responds from its own service list.
//
// Pure. docs/openapi.yaml describes the fields. The status is 503 until the agent has received its
// first list.
#pragma once

#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse service_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_service(const ViewRead& read);
// Targets for Prometheus' http_sd: the running instances of ?service=.
[[nodiscard]] ApiResponse service_targets(const ViewRead& read);
[[nodiscard]] ApiResponse no_service_list();

// The checks that were registered for the node itself, not for a service.
[[nodiscard]] const std::vector<ListedCheck>& registered_node_checks(const View& view,
                                                                     const NodeName& node);
// `packed` is in the format of unpack_pairs().
[[nodiscard]] nlohmann::json packed_pairs_json(std::string_view packed);

}  // namespace muster::agent
