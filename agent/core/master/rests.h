// Keeps the turns of a slow master short enough for heartbeats and lease renewals.
//
// A core; owned by Master. Applying a batch, planning the next one and evaluating alerts usually
// share a turn. After a long turn each gets its own, with a rest in between.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace muster::agent {

class Rests {
 public:
  // Both return the time before which nothing is to be planned or evaluated. `input_delay`: how
  // long agents wait to be read. They need the rest.
  [[nodiscard]] Instant on_long_turn(Duration took, Duration input_delay, Instant now) {
    slow_until_ = now + kSlowFor;
    if (now < next_rest_) return Instant::min();  // long turns must not put plans off for ever
    const Duration rest = std::min(std::min(took / 2, kUsualRestMax) + 2 * input_delay, kRestMax);
    next_rest_ = now + rest + took / 2;
    return now + rest;
  }
  [[nodiscard]] Instant after_work(Instant now) const {
    return is_slow(now) ? now + std::chrono::milliseconds(1) : Instant::min();
  }
  [[nodiscard]] bool is_slow(Instant now) const { return now < slow_until_; }

 private:
  static constexpr Duration kSlowFor = std::chrono::seconds(5);
  static constexpr Duration kUsualRestMax = std::chrono::milliseconds(100);
  static constexpr Duration kRestMax = std::chrono::seconds(1);

  Instant slow_until_ = Instant::min();
  Instant next_rest_ = Instant::min();
};

}  // namespace muster::agent
