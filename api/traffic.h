// Adds a workload's request statistics to API responses.
//
// Pure.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "api/view.h"

namespace muster::agent {

// Sets `traffic`. It is null if no load balancer has counted requests, or if this is not the
// coordinator's view.
void add_traffic(const View& view, const std::string& workload, nlohmann::json& out);

}  // namespace muster::agent
