// Provides the time for the coordinator's decisions, even if the coordinator's own clock is wrong.
//
// A core; owned by Coordinator. It uses the local clock while a majority of the masters agree with
// that clock, and otherwise the time on which a majority agree. It ignores a clock jump that no
// majority shares.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/time.h"

namespace muster::agent {

class ClusterClock {
 public:
  static constexpr std::chrono::seconds kSharedWithin{10};

  // `others` has the current times of other masters' clocks. `masters` is the total number of
  // masters.
  [[nodiscard]] WallTime follow(WallTime own, const std::vector<WallTime>& others,
                                std::size_t masters, Instant now);
  [[nodiscard]] WallTime at(Instant now) const {
    return anchor_ ? anchor_->wall_at(now) : WallTime{};
  }
  // True if a majority of the masters have agreed on the time at least once.
  [[nodiscard]] bool is_confirmed() const { return confirmed_; }

 private:
  std::optional<WallAnchor> anchor_;
  bool confirmed_ = false;
};

}  // namespace muster::agent
