// Are so many agents registering that a missing one may only be waiting for its turn?
//
// A core; owned by AgentSessions.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace muster::agent {

class RegistrationRate {
 public:
  // Counts a registration. True: it is one of a crowd.
  [[nodiscard]] bool count(Instant now) {
    if (now - counted_from_ > std::chrono::seconds(1)) {
      counted_from_ = now;
      registrations_ = 0;
    }
    if (++registrations_ < kCrowdPerSecond) return false;
    crowd_until_ = now + kCrowdLasts;
    return true;
  }
  [[nodiscard]] Instant crowd_until() const { return crowd_until_; }

 private:
  static constexpr std::size_t kCrowdPerSecond = 20;
  static constexpr Duration kCrowdLasts = std::chrono::seconds(10);

  Instant counted_from_{};
  std::size_t registrations_ = 0;
  Instant crowd_until_ = Instant::min();
};

}  // namespace muster::agent
