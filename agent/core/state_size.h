// Decides whether the cluster state is so large that processing all of it would stall the control
// thread.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/model/cluster_state.h"

namespace muster::agent {

// Above this number of workloads or alerts, a new coordinator spreads its first work over several
// turns of the control loop. A single turn would exceed the election timeout, on each successor
// too.
inline constexpr std::size_t kLargeState = 5'000;
[[nodiscard]] inline std::size_t size_of(const ClusterState& state) {  // in the unit of kLargeState
  return state.workloads.size() + state.placements.size() / 4;
}
// True if the cluster is so large that a master's work can delay its heartbeats. `members` counts
// the nodes known by gossip, including those that have not registered yet.
[[nodiscard]] inline bool is_large_cluster(const ClusterState& state, std::size_t members) {
  return size_of(state) + 2 * std::max(state.nodes.size(), members) > kLargeState / 5;
}
[[nodiscard]] inline bool is_large_with_alerts(const ClusterState& state) {
  return size_of(state) + state.alerts.size() > kLargeState;
}

}  // namespace muster::agent
