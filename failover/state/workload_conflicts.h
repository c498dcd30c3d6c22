// Finds conflicts between one workload and the rest of the cluster.
//
// Pure; internal to failover/state.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

// Fails with Conflict if `after` forms a cycle, if a floating IP is taken, if workloads that share
// a service disagree on its settings, or if different services share a route or a listening port.
// `version` is the Command::version. Pre: index_workloads().
[[nodiscard]] Status check_workload_conflicts(const ClusterState& state, const WorkloadSpec& spec,
                                              std::uint32_t version);

}  // namespace muster::failover
