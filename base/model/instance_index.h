// The index of instances by workload and by node.
//
// Core. A placement (the record of an instance) never changes its workload or its node, and a new
// placement has a higher number than all earlier ones. ClusterState::instance_index may therefore
// lag behind: lookups find the placements that are not indexed yet at the end of
// `state.placements`. The results are also correct for a state that was just decoded.
#pragma once

#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster {

using Placements = std::vector<const Placement*>;  // ordered by instance

// The pointers are valid until the next change of `state.placements`.
[[nodiscard]] Placements placements_of(const ClusterState& state, const std::string& workload);
[[nodiscard]] Placements placements_on(const ClusterState& state, const NodeName& node);

// Calls `change` for each of `placements` for which `concerns` returns true. The other placements
// are not copied, so they stay shared with earlier versions of the state.
template <class Concerns, class Change>
void edit_placements(ClusterState& state, const Placements& placements, const Concerns& concerns,
                     const Change& change) {
  std::vector<InstanceId> instances;
  for (const Placement* placement : placements) {
    if (concerns(*placement)) instances.push_back(placement->instance);
  }
  for (const InstanceId instance : instances) change(state.placements[instance]);
}
template <class Change>
void edit_placements(ClusterState& state, const Placements& placements, const Change& change) {
  edit_placements(
      state, placements, [](const Placement& /*any*/) { return true; }, change);
}

void index_placements(ClusterState& state);  // adds the new placements to the index
void insert_placement(ClusterState& state, Placement placement);  // Pre: its number is not in use
// Whether an instance with this number may have been placed after the restored snapshot was taken.
[[nodiscard]] inline bool is_unrecorded(const ClusterState& state, InstanceId instance) {
  return instance >= state.unrecorded_from && instance < state.unrecorded_below &&
         !state.placements.contains(instance);
}
void erase_placement(ClusterState& state, InstanceId instance);  // Pre: the placement exists

}  // namespace muster
