// The requests of a workload in the answers of the API.
//
// Pure.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "agent/api/view.h"

namespace muster::agent {

// Sets `traffic`: null if no load balancer has counted any, or this is not the coordinator's view.
void add_traffic(const View& view, const std::string& workload, nlohmann::json& out);

}  // namespace muster::agent
