// Leaves a pause between two pieces of work, so that the control thread gets to its other events.
//
// A core. It cannot see how long a piece takes, so the pause counts from the first later moment
// that it is told of. That holds on a machine of any speed.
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
  // When is_due() is to be asked again, while there is work.
  [[nodiscard]] Instant deadline() const {
    return pause_ == Duration{0} ? from_ : from_ + std::chrono::milliseconds(1);
  }

 private:
  Instant from_{};
  Duration pause_{0};  // that has not begun yet
};

}  // namespace muster
