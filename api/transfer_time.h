// The extra time that is allowed for transferring a large change or response.
//
// Pure.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace muster::agent {

// Assumes 1 Mbit/s. That allows for two hops on a link of a few Mbit/s, and for waiting behind
// another large change.
[[nodiscard]] constexpr Duration transfer_time(std::size_t request_bytes) {
  if (request_bytes <= std::size_t{48} << 10) return Duration{0};
  return std::chrono::seconds(45) +
         std::chrono::microseconds(8) * static_cast<Duration::rep>(request_bytes);
}

// The wait for a response is extended while bytes are being transferred, up to this limit.
inline constexpr Duration kSlowAnswerMax = std::chrono::minutes(10);

}  // namespace muster::agent
