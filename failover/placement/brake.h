// The mass-failure brake: decides whether so many nodes have failed at once that their instances
// are not replaced.
//
// A pure function; base/model/brakes.h defines the rule. The share of failed nodes ignores nodes
// that have left, failed long ago, take no workloads, are in maintenance, or failed without movable
// instances.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "failover/placement/occupancy.h"
#include "failover/placement/plan.h"

namespace muster::failover {

// Nodes return one by one, as they failed. The brake waits this long for the next node before it is
// released.
inline constexpr std::chrono::seconds kBrakeReleaseDelay{5};

struct BrakeDecision {
  std::optional<SetBrake> change{};
  // a human-readable reason why lost instances are not replaced; empty if they are
  std::string why{};
  std::set<NodeName> older{};  // set with `why`: nodes whose failure is unrelated
  WallTime again{};            // see Plan::again
  [[nodiscard]] bool holds(const NodeName& node) const {
    return !why.empty() && !older.contains(node);
  }
};

// The nodes behind one dead switch are declared failed one after another. So if the failure of the
// suspected nodes would engage the brake, replacements already wait, although the brake is not
// engaged yet. Pre: `occupancy` indexes `state`.
[[nodiscard]] BrakeDecision decide_brake(const ClusterState& state, const Occupancy& occupancy,
                                         WallTime at, const PlanContext& context);

}  // namespace muster::failover
