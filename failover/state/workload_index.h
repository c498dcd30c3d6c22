// The index of the workloads: their totals, and who claims which service, route and floating IP.
//
// Core. It lets a command be checked without a look at every other workload. It catches up with the
// state at the cost of what has changed, so it is also right for a state that was just decoded.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Updates ClusterState::workload_index. Pre: no reference into the state is used for a change
// later.
void index_workloads(ClusterState& state);

// The workloads of a service, by name. Pre: index_workloads().
[[nodiscard]] const std::vector<std::string>& workloads_of_service(const ClusterState& state,
                                                                   std::string_view service);
// The other workloads that share a service, a route or a floating IP with `spec`. Pre: likewise.
[[nodiscard]] std::set<std::string> workloads_with_same_claims(const ClusterState& state,
                                                               const WorkloadSpec& spec);

// What one workload adds to the totals of the index.
struct WorkloadShare {
  std::uint64_t replicas = 0;
  std::uint64_t service_bytes = 0;
  std::uint64_t service_bytes_per_node = 0;
};
// With an autoscaler, its maximum counts where that is more than `replicas`.
[[nodiscard]] WorkloadShare share_of(const WorkloadSpec& spec, std::uint32_t replicas);
[[nodiscard]] std::uint64_t file_list_bytes(const SetVersion& version);

}  // namespace muster::failover
