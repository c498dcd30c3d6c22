// Derives the planned downtime of checks and workloads from silences.
//
// Core; internal to failover/state.
#pragma once

#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Records the downtime that silences plan from `at` on. `kind` is "check" or "workload".
void plan_downtime(ClusterState& state, const std::string& kind, const std::string& name,
                   WallTime at);

}  // namespace muster::failover
