// The limits on moves after failures: the mass-failure brake, the move rate and the flap budget.
//
// Pure. These are settings of the masters (`failover` in muster.yaml), and the coordinator's values
// apply. The planner and the alert rules must agree on them.
#pragma once

#include <cstdint>

#include "base/model/cluster_state.h"
#include "base/time.h"

namespace muster {

struct Brakes {
  // The brake engages when more than `percent` of the nodes, and at least `nodes` nodes, fail
  // within `within`. With 100 percent it never engages.
  std::uint32_t percent = 40;
  std::uint32_t nodes = 3;
  Duration within = std::chrono::seconds(60);
  std::uint32_t moves_per_minute = 1000;  // instance moves in the whole cluster; 0: no limit
  // The flap budget: the number of Setbacks (failures of a node, or moves that a failure forced on
  // a workload) that each may have within `flaps_within`; 0: no limit.
  std::uint32_t flaps = 20;  // at most kSetbacksMax
  Duration flaps_within = std::chrono::minutes(10);
  bool operator==(const Brakes&) const = default;
};

// Returns the time until which the flap budget is exhausted, or at most `now` if budget is left.
// Setbacks that a wrong clock dated in the future do not count.
[[nodiscard]] inline WallTime flapping_until(const Setbacks& setbacks, const Brakes& brakes,
                                             WallTime now) {
  if (brakes.flaps == 0 || setbacks.size() < brakes.flaps) return now;
  const WallTime oldest = setbacks.at(setbacks.size() - brakes.flaps).at;
  if (oldest > now) return now;
  return oldest + std::chrono::ceil<std::chrono::milliseconds>(brakes.flaps_within);
}

}  // namespace muster
