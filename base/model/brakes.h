// When does the coordinator move less than failures ask for?
//
// Pure. Settings of the masters (`failover` in muster.yaml): those of the coordinator count. Who
// places copies and who tells people of them must agree on it.
#pragma once

#include <cstdint>

#include "base/model/cluster_state.h"
#include "base/time.h"

namespace muster {

struct Brakes {
  // More than this share of the nodes, and so many at least, failed within the time: the brake
  // engages. 100 percent: never.
  std::uint32_t percent = 40;
  std::uint32_t nodes = 3;
  Duration within = std::chrono::seconds(60);
  std::uint32_t moves_per_minute = 1000;  // of copies, in the whole cluster; 0: no limit
  // The flap budget: so many Setbacks of a workload or a node within the time; 0: no limit.
  std::uint32_t flaps = 20;  // at most kSetbacksMax
  Duration flaps_within = std::chrono::minutes(10);
  bool operator==(const Brakes&) const = default;
};

// Until when the flap budget is spent; `now` or earlier: it is not. What a wrong clock dated ahead
// does not count.
[[nodiscard]] inline WallTime flapping_until(const Setbacks& setbacks, const Brakes& brakes,
                                             WallTime now) {
  if (brakes.flaps == 0 || setbacks.size() < brakes.flaps) return now;
  const WallTime oldest = setbacks.at(setbacks.size() - brakes.flaps).at;
  if (oldest > now) return now;
  return oldest + std::chrono::ceil<std::chrono::milliseconds>(brakes.flaps_within);
}

}  // namespace muster
