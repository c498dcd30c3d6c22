// Finds the workloads that should have an active instance but have none.
//
// Pure.
#pragma once

#include <map>
#include <string>

#include "alerting/rule_candidates.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Maps each such workload to the time since when it is inactive. Pre: `candidates` has followed
// `state`.
[[nodiscard]] std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                                 const RuleCandidates& candidates);

}  // namespace muster::alerting
