#include "agent/core/coordinator/cluster_clock.h"

#include <algorithm>

namespace muster::agent {

WallTime ClusterClock::follow(WallTime own, const std::vector<WallTime>& others,
                              std::size_t masters, Instant now) {
  const auto near = [](WallTime a, WallTime b) { return std::chrono::abs(a - b) <= kSharedWithin; };
  const auto is_shared = [&](WallTime time) {
    const auto count = std::ranges::count_if(others, [&](WallTime one) { return near(one, time); });
    return 2 * (static_cast<std::size_t>(count) + (near(own, time) ? 1 : 0)) > masters;
  };
  const auto shared = std::ranges::find_if(others, is_shared);
  const bool is_own = is_shared(own);
  confirmed_ = confirmed_ || is_own || shared != others.end();
  if (is_own || (shared == others.end() && (!anchor_ || near(own, at(now))))) {
    anchor_ = {now, own};
  } else if (shared != others.end() && !(anchor_ && is_shared(at(now)))) {
    anchor_ = {now, *shared};
  }
  return at(now);
}

}  // namespace muster::agent
