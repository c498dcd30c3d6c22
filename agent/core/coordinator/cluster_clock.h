// What time is it for the coordinator's decisions, when its own clock may be the wrong one?
//
// A core; owned by Coordinator. It goes by its own clock as long as most masters share that, and
// otherwise by the time that most of them share. A leap that no majority shares is not followed.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/time.h"

namespace muster::agent {

class ClusterClock {
 public:
  static constexpr std::chrono::seconds kSharedWithin{10};

  // `others`: what the clocks of other masters say now. `masters`: how many there are in all.
  [[nodiscard]] WallTime follow(WallTime own, const std::vector<WallTime>& others,
                                std::size_t masters, Instant now);
  [[nodiscard]] WallTime at(Instant now) const {
    return anchor_ ? anchor_->wall_at(now) : WallTime{};
  }
  [[nodiscard]] bool is_confirmed() const { return confirmed_; }  // by a majority, at some time

 private:
  std::optional<WallAnchor> anchor_;
  bool confirmed_ = false;
};

}  // namespace muster::agent
