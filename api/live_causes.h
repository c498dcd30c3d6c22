// The fields in the rows of GET /v1/live that explain why something is unhealthy.
//
// Pure. Each result is small, regardless of the number of instances, nodes or alerts.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "api/live_board.h"
#include "api/view.h"
#include "base/model/instance_index.h"

namespace muster::agent {

// Returns the instance that best explains a workload's problem or a job's failed run, or null if
// there is none. `last_run` may be null.
[[nodiscard]] nlohmann::json workload_failure(const Placements& placed, const JobRun* last_run);
// Null unless the rollout has failed and waits for an operator.
[[nodiscard]] nlohmann::json rollout_failure(const ClusterState& state,
                                             const std::string& workload);
// The first few nodes on which instances were lost.
[[nodiscard]] nlohmann::json nodes_lost(const Placements& placed);

[[nodiscard]] std::string check_row(const CheckRecord& record, WallTime now);
// One row for each integration (one delivery method of a receiver) that did not accept its last
// notification.
[[nodiscard]] LiveBoard::Rows failing_receivers(const MasterView& master);

}  // namespace muster::agent
