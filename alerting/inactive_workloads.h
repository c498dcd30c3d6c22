// Which workloads should have an active instance and have none, and since when?
//
// Pure.
#pragma once

#include <map>
#include <string>

#include "alerting/notables.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// By workload. Pre: `notables` has followed `state`.
[[nodiscard]] std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                                 const Notables& notables);

}  // namespace muster::alerting
