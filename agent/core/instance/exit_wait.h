// Times the wait for an instance that should end at once, because its process was killed or its
// start is no longer wanted. It also knows the time that its unit or container has to stop.
//
// A core; owned by Instance. The wait first counts as stuck, and may be given up much later.
#pragma once

#include <algorithm>
#include <optional>

#include "base/time.h"

namespace muster::agent {

class ExitWait {
 public:
  void begin(Instant now) { since_ = std::min(since_, now); }  // a repeat does not extend the wait
  void end() {
    since_ = kNever;
    stuck_ = false;
  }
  void set_own_timeout(Duration timeout) { own_timeout_ = timeout; }
  [[nodiscard]] std::optional<Duration> own_timeout() const { return own_timeout_; }
  void mark_stuck() { stuck_ = true; }
  [[nodiscard]] bool is_stuck() const { return stuck_; }
  // When the wait counts as stuck. After mark_stuck(), when it is given up.
  [[nodiscard]] Instant deadline(bool may_give_up) const {
    if (since_ == kNever) return kNever;
    if (!stuck_) return since_ + kStuckAfter;
    return may_give_up ? since_ + kGivenUpAfter : kNever;
  }

 private:
  static constexpr Duration kStuckAfter = std::chrono::seconds(2);
  static constexpr Duration kGivenUpAfter = std::chrono::seconds(30);

  Instant since_ = kNever;
  bool stuck_ = false;
  std::optional<Duration> own_timeout_;
};

}  // namespace muster::agent
