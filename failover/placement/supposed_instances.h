// Lists the instances of each workload for Occupancy, including the tentative ones of a plan.
//
// Core. Unlike base/model/instance_index.h, it can hold instances that are not in any state yet. It
// points to the placements, which must not change while they are listed here.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/model/instance_index.h"
#include "failover/placement/by_name.h"

namespace muster::failover {

// Returns the position that the placement's instance ID has, or would have, in the sorted list.
inline Placements::const_iterator place_in(const Placements& list, const Placement& placement) {
  // A new instance goes at the end.
  if (list.empty() || list.back()->instance < placement.instance) return list.end();
  return std::partition_point(list.begin(), list.end(), [&](const Placement* one) {
    return one->instance < placement.instance;
  });
}

class SupposedInstances {
 public:
  [[nodiscard]] const Placements& of(const std::string& name) const {
    static const Placements none;
    const Placements* found = lists_.find(name);
    return found == nullptr ? none : *found;
  }
  void add(const Placement& placement) {
    Placements& list = lists_[placement.workload];
    list.insert(place_in(list, placement), &placement);
  }
  // Pre: a placement with this instance ID is listed. May invalidate the list that of() returned.
  void remove(const Placement& placement) {
    Placements& list = lists_[placement.workload];
    list.erase(place_in(list, placement));
    if (list.empty()) lists_.erase(placement.workload);
  }

 private:
  ByName<Placements> lists_;
};

}  // namespace muster::failover
