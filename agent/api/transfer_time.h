// How much longer a large change or answer may take than a small one.
//
// Pure.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace muster::agent {

// At 1 Mbit/s, which allows for two hops on a link of a few, and behind another large change.
[[nodiscard]] constexpr Duration transfer_time(std::size_t request_bytes) {
  if (request_bytes <= std::size_t{48} << 10) return Duration{0};
  return std::chrono::seconds(45) +
         std::chrono::microseconds(8) * static_cast<Duration::rep>(request_bytes);
}

// An answer is waited for while bytes move, but no longer than this.
inline constexpr Duration kSlowAnswerMax = std::chrono::minutes(10);

}  // namespace muster::agent
