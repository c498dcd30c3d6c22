// The instances of each workload as a plan supposes them, for Occupancy.
//
// Core. Unlike base/model/instance_index.h it can hold instances that are not in any state yet. It
// points to the placements, which must stay as they are while they are listed here.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/model/instance_index.h"
#include "failover/placement/by_name.h"

namespace muster::failover {

// Where the instance with this number is, or belongs.
inline Placements::const_iterator place_in(const Placements& list, const Placement& copy) {
  if (list.empty() || list.back()->instance < copy.instance) return list.end();  // a new one
  return std::partition_point(list.begin(), list.end(),
                              [&](const Placement* one) { return one->instance < copy.instance; });
}

class SupposedInstances {
 public:
  [[nodiscard]] const Placements& of(const std::string& name) const {
    static const Placements none;
    const Placements* found = lists_.find(name);
    return found == nullptr ? none : *found;
  }
  void add(const Placement& copy) {
    Placements& list = lists_[copy.workload];
    list.insert(place_in(list, copy), &copy);
  }
  // Pre: one of its number is listed. What of() has returned for it may end with this.
  void remove(const Placement& copy) {
    Placements& list = lists_[copy.workload];
    list.erase(place_in(list, copy));
    if (list.empty()) lists_.erase(copy.workload);
  }

 private:
  ByName<Placements> lists_;
};

}  // namespace muster::failover
