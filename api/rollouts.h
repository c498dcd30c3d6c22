// The JSON API for a workload's revisions, its rollout and its number of instances.
//
// Pure. All functions except rollout_json() handle a route of api/routes.cpp.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"
#include "base/model/instance_index.h"

namespace muster::agent {

// Returns null if the newest revision had no instances to replace.
[[nodiscard]] nlohmann::json rollout_json(const WorkloadRecord& record, const Placements& placed);

[[nodiscard]] ApiResponse revision_list(const ViewRead& read);
[[nodiscard]] ApiResponse steer_rollout(Request& request);
[[nodiscard]] ApiResponse scale_status(const ViewRead& read);
[[nodiscard]] ApiResponse scale_workload(Request& request);

}  // namespace muster::agent
