// The index of instances by workload and by node.
//
// Core. A placement never changes its workload or its node, and a new one has a higher number than
// all before. So ClusterState::instance_index only has to catch up, and what it lacks is read from
// the end of the placements: answers are right for a state that was just decoded, too.
#pragma once

#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster {

using Placements = std::vector<const Placement*>;  // ordered by instance

// The pointers end with the next change of `state.placements`.
[[nodiscard]] Placements placements_of(const ClusterState& state, const std::string& workload);
[[nodiscard]] Placements placements_on(const ClusterState& state, const NodeName& node);

// Lets `change` have those of `copies` of which `concerns` says true. The others stay shared.
template <class Concerns, class Change>
void edit_placements(ClusterState& state, const Placements& copies, const Concerns& concerns,
                     const Change& change) {
  std::vector<InstanceId> instances;
  for (const Placement* copy : copies) {
    if (concerns(*copy)) instances.push_back(copy->instance);
  }
  for (const InstanceId instance : instances) change(state.placements[instance]);
}
template <class Change>
void edit_placements(ClusterState& state, const Placements& copies, const Change& change) {
  edit_placements(
      state, copies, [](const Placement& /*any*/) { return true; }, change);
}

void index_placements(ClusterState& state);                      // those that are new
void erase_placement(ClusterState& state, InstanceId instance);  // Pre: it is there

}  // namespace muster
