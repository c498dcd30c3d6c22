// Leaves a pause between two pieces of work, so that the control thread can handle its other
// events.
//
// A core, so it has no clock and cannot measure how long the work takes. The pause starts at the
// first call of is_due() with a time later than the start of the work. The pause therefore has its
// full length on a machine of any speed.
#pragma once

#include <chrono>
#include <utility>

#include "base/time.h"

namespace muster {

class Pacer {
 public:
  [[nodiscard]] bool is_due(Instant now) {
    if (pause_ != Duration{0} && now > from_) from_ = now + std::exchange(pause_, Duration{0});
    return pause_ == Duration{0} && now >= from_;
  }
  void on_work(Instant began, Duration pause) {
    from_ = began;
    pause_ = pause;
  }
  // When to call is_due() again, while there is work to do.
  [[nodiscard]] Instant deadline() const {
    return pause_ == Duration{0} ? from_ : from_ + std::chrono::milliseconds(1);
  }

 private:
  Instant from_{};
  Duration pause_{0};  // a pause that has not started yet
};

}  // namespace muster
