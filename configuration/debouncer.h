// Debounces changes: decides when to forward a change that may be the first of a burst.
//
// Core. The first change is due at once. Further changes are due after kQuietPeriod without a
// change, and at least every kDebounceMax if changes never stop. This is like consul-template's
// `wait`, except that the first change after a quiet period is not delayed.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace muster::configuration {

inline constexpr Duration kQuietPeriod = std::chrono::milliseconds(200);
inline constexpr Duration kDebounceMax = std::chrono::seconds(2);

class Debouncer {
 public:
  void on_change(Instant now) {
    if (due_ == kNever) latest_ = now >= quiet_at_ ? now : now + kDebounceMax;
    quiet_at_ = now + kQuietPeriod;
    due_ = std::min(quiet_at_, latest_);
  }
  [[nodiscard]] Instant due() const { return due_; }  // kNever if no change is pending
  void on_forwarded(Instant now) {
    due_ = kNever;
    quiet_at_ = now + kQuietPeriod;
  }

 private:
  Instant due_ = kNever;
  Instant latest_{};
  Instant quiet_at_ = Instant::min();
};

}  // namespace muster::configuration
