// Maintains the workload index: the totals over all workloads, and which workloads claim each
// service, route and floating IP.
//
// Core. With the index, a command can be validated without examining every other workload. An
// update processes only what has changed since the last one, so the index is also correct for a
// state that was just decoded.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Updates ClusterState::workload_index. Pre: no existing reference into the state is used to change
// it afterwards.
void index_workloads(ClusterState& state);

// Returns the names of a service's workloads, sorted. Pre: index_workloads().
[[nodiscard]] const std::vector<std::string>& workloads_of_service(const ClusterState& state,
                                                                   std::string_view service);
// Returns the other workloads that share a service, a route or a floating IP with `spec`. Pre:
// index_workloads().
[[nodiscard]] std::set<std::string> workloads_with_same_claims(const ClusterState& state,
                                                               const WorkloadSpec& spec);

// What one workload adds to the totals of the index.
struct WorkloadShare {
  std::uint64_t replicas = 0;
  std::uint64_t service_bytes = 0;
  std::uint64_t service_bytes_per_node = 0;
};
// With an autoscaler, the larger of its maximum and `replicas` counts.
[[nodiscard]] WorkloadShare share_of(const WorkloadSpec& spec, std::uint32_t replicas);
[[nodiscard]] std::uint64_t file_list_bytes(const SetVersion& version);

}  // namespace muster::failover
