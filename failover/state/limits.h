// Validates a change against the limits in base/model/limits.h.
//
// Pure. Each function fails with Exhausted and names the limit. A state can already exceed a limit,
// because earlier releases enforced none. A change that does not add to the excess is always
// accepted.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::failover {

// Validates giving the workload this spec and this many replicas. Pre: index_workloads().
[[nodiscard]] Status check_workload_limits(const ClusterState& state, const WorkloadSpec& spec,
                                           std::uint32_t replicas);
// Validates adding this version to a config set. Pre: index_workloads().
[[nodiscard]] Status check_file_list_limit(const ClusterState& state, const SetVersion& version);
[[nodiscard]] Status check_node_limit(const ClusterState& state, const NodeName& node);
[[nodiscard]] Status check_placement_limit(std::size_t placements);

// The maximum number of bytes that the service or check adds to the service list. A check that is
// not registered adds nothing.
[[nodiscard]] std::uint64_t listed_bytes(const Registration& service);
[[nodiscard]] std::uint64_t listed_bytes(const CheckSpec& check);
// Pre: index_workloads() was called.
[[nodiscard]] Status check_service_list_limit(const ClusterState& state, std::uint64_t more_bytes);

}  // namespace muster::failover
