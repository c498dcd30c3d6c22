// Have so many nodes failed at once that their work stays where it is?
//
// A pure function; the rule is that of base/model/brakes.h. Nodes that left, were dead long before,
// take no workloads, are in maintenance, or have failed with nothing that could be moved, count on
// neither side of the share.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "failover/placement/occupancy.h"
#include "failover/placement/plan.h"

namespace muster::failover {

// Nodes come back one by one, as they went: the brake waits so long for the next before it lifts.
inline constexpr std::chrono::seconds kBrakeLingers{5};

struct Braking {
  std::optional<SetBrake> change{};
  std::string why{};           // lost instances are not replaced, for people; empty: they are
  std::set<NodeName> older{};  // with `why`: failures that have nothing to do with it
  WallTime again{};            // as Plan::again
  [[nodiscard]] bool holds(const NodeName& node) const {
    return !why.empty() && !older.contains(node);
  }
};

// The verdicts on one dead switch take a while: as long as the suspected nodes would engage the
// brake by failing, it holds without being engaged. Pre: `occupancy` is of `state`.
[[nodiscard]] Braking braking(const ClusterState& state, const Occupancy& occupancy, WallTime at,
                              const Circumstances& beside);

}  // namespace muster::failover
