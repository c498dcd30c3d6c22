// Which copies does each node have, or each workload?
//
// Core. For whoever asks that of all of them: one pass over the placements instead of one for each.
// It points into the state, whose placements must stay as they are while they are listed here.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/cluster_state.h"
#include "failover/by_name.h"

namespace muster::failover {

using Placements = std::vector<const Placement*>;  // ordered by instance

// Where the copy with this number is, or belongs.
inline Placements::const_iterator place_in(const Placements& list, const Placement& copy) {
  if (list.empty() || list.back()->instance < copy.instance) return list.end();  // a new one
  return std::partition_point(list.begin(), list.end(),
                              [&](const Placement* one) { return one->instance < copy.instance; });
}

class CopiesBy {
 public:
  // `key`: &Placement::node or &Placement::workload.
  explicit CopiesBy(std::string Placement::*key) : key_(key) {}
  CopiesBy(std::string Placement::*key, const ClusterState& state) : key_(key) {
    for (const auto& [id, copy] : state.placements) add(copy);
  }

  [[nodiscard]] const Placements& of(const std::string& name) const {
    static const Placements none;
    const Placements* found = lists_.find(name);
    return found == nullptr ? none : *found;
  }
  void add(const Placement& copy) {
    Placements& list = lists_[copy.*key_];
    list.insert(place_in(list, copy), &copy);
  }
  // Pre: one of its number is listed. What of() has returned for it may end with this.
  void remove(const Placement& copy) {
    Placements& list = lists_[copy.*key_];
    list.erase(place_in(list, copy));
    if (list.empty()) lists_.erase(copy.*key_);
  }

 private:
  std::string Placement::*key_;
  ByName<Placements> lists_;
};

}  // namespace muster::failover
