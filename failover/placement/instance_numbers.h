// Gives each instance of a workload its index, MUSTER_INDEX.
//
// Pure functions. The instances of one revision have different indexes, and an instance that
// replaces another takes over its index. data_homes.h chooses the index of an instance that
// keeps data.
#pragma once

#include <cstdint>
#include <optional>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/instance_index.h"

namespace muster::failover {

// `placed` has all instances of the workload. Returns nullopt for a job and for `on: every node`.
[[nodiscard]] std::optional<std::uint32_t> next_index(const WorkloadRecord& record,
                                                      const Placements& placed,
                                                      const PlaceInstance& next);

// Returns one group of instances in `current` that share an index; empty if all are unique.
[[nodiscard]] Placements sharing_an_index(const Placements& current);
// Returns the instances of `current` whose removal leaves the indexes unique and without gaps:
// instances that share an index, or else the instance with the highest index.
[[nodiscard]] Placements surplus_by_index(const Placements& current);

}  // namespace muster::failover
