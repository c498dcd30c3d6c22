// What is answered about a workload's revisions, its roll-out and its count?
//
// Pure; all but the first answer a route of agent/api/routes.cpp.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "agent/api/request.h"
#include "base/model/instance_index.h"

namespace muster::agent {

// Null: its newest revision had no copies to replace.
[[nodiscard]] nlohmann::json rollout_json(const WorkloadRecord& record, const Placements& placed);

[[nodiscard]] ApiResponse revision_list(const ViewRead& read);
[[nodiscard]] ApiResponse steer_rollout(Request& request);
[[nodiscard]] ApiResponse scale_status(const ViewRead& read);
[[nodiscard]] ApiResponse scale_workload(Request& request);

}  // namespace muster::agent
