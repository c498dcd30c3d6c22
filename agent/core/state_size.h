// Is the cluster state so large that work on all of it would stall the control thread?
//
// Pure.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/model/cluster_state.h"

namespace muster::agent {

// With more workloads or alerts, a new coordinator spreads its first work over several turns. In
// one turn it would outlast the election timeout, and so would each successor.
inline constexpr std::size_t kLargeState = 5'000;
[[nodiscard]] inline std::size_t size_of(const ClusterState& state) {  // to compare with that
  return state.workloads.size() + state.placements.size() / 4;
}
// So large that a master's work can delay its heartbeats. `members`: known by gossip, which they
// are before they register.
[[nodiscard]] inline bool is_large_cluster(const ClusterState& state, std::size_t members) {
  return size_of(state) + 2 * std::max(state.nodes.size(), members) > kLargeState / 5;
}
[[nodiscard]] inline bool is_large_with_alerts(const ClusterState& state) {
  return size_of(state) + state.alerts.size() > kLargeState;
}

}  // namespace muster::agent
