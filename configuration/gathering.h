// When is a change passed on that may be the first of many?
//
// Core. The first at once; further ones when kCalm has passed without one, and under steady change
// every kGatheredMax: as consul-template's `wait`, but that nothing waits after a calm.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace muster::configuration {

inline constexpr Duration kCalm = std::chrono::milliseconds(200);
inline constexpr Duration kGatheredMax = std::chrono::seconds(2);

class Gathering {
 public:
  void on_change(Instant now) {
    if (due_ == kNever) latest_ = now >= calm_at_ ? now : now + kGatheredMax;
    calm_at_ = now + kCalm;
    due_ = std::min(calm_at_, latest_);
  }
  [[nodiscard]] Instant due() const { return due_; }  // kNever: nothing waits
  void on_passed(Instant now) {
    due_ = kNever;
    calm_at_ = now + kCalm;
  }

 private:
  Instant due_ = kNever;
  Instant latest_{};
  Instant calm_at_ = Instant::min();
};

}  // namespace muster::configuration
