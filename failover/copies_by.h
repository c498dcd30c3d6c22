// Which copies does each node have, or each workload?
//
// Core. For whoever asks that of all of them: one pass over the placements instead of one for each.
// It points into the state, whose placements must stay as they are while they are listed here.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/cluster_state.h"

namespace muster::failover {

using Placements = std::vector<const Placement*>;  // ordered by instance

// Where the copy with this number is, or belongs.
inline Placements::iterator place_in(Placements& list, const Placement& copy) {
  return std::partition_point(list.begin(), list.end(),
                              [&](const Placement* one) { return one->instance < copy.instance; });
}

class CopiesBy {
 public:
  // `key`: &Placement::node or &Placement::workload.
  CopiesBy(std::string Placement::*key, const ClusterState& state) : key_(key) {
    for (const auto& [id, copy] : state.placements) lists_[copy.*key].push_back(&copy);
  }

  [[nodiscard]] const Placements& of(const std::string& name) const {
    const auto found = lists_.find(name);
    return found == lists_.end() ? none_ : found->second;
  }
  void add(const Placement& copy) {
    Placements& list = lists_[copy.*key_];
    list.insert(place_in(list, copy), &copy);
  }
  void remove(const Placement& copy) {  // pre: one of its number is listed
    Placements& list = lists_.at(copy.*key_);
    list.erase(place_in(list, copy));
  }

 private:
  std::string Placement::*key_;
  std::map<std::string, Placements> lists_;
  Placements none_;
};

}  // namespace muster::failover
