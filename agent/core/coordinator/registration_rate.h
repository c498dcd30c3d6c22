// Detects a burst of registrations, during which a missing agent may just be waiting in the queue.
//
// A core; owned by AgentSessions.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace muster::agent {

class RegistrationRate {
 public:
  // Counts a registration. Returns true if it is part of a burst.
  [[nodiscard]] bool count(Instant now) {
    if (now - counted_from_ > std::chrono::seconds(1)) {
      counted_from_ = now;
      registrations_ = 0;
    }
    if (++registrations_ < kBurstPerSecond) return false;
    burst_until_ = now + kBurstLasts;
    return true;
  }
  [[nodiscard]] Instant burst_until() const { return burst_until_; }

 private:
  static constexpr std::size_t kBurstPerSecond = 20;
  static constexpr Duration kBurstLasts = std::chrono::seconds(10);

  Instant counted_from_{};
  std::size_t registrations_ = 0;
  Instant burst_until_ = Instant::min();
};

}  // namespace muster::agent
