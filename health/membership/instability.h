// Measures how unstable the cluster's membership is, so that failure detection can back off.
//
// Core, owned by Swim. When hundreds of agents start at once, or machines are overloaded, answers
// arrive late. Every member must then gossip each false suspicion and its refutation, which delays
// answers further, so the overload sustains itself. Lifeguard does not help: its health score falls
// with every answered probe, and does not lengthen suspicions. This class therefore counts joins
// and refutations, which all members see alike, and timeouts grow with the count, as in the
// eventually perfect detector of Chandra and Toueg (JACM 1996, section 9.1). Failures alone are not
// counted.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace muster::health {

inline constexpr int kStretchMax = 8;
inline constexpr Duration kInstabilityHalfLife = std::chrono::seconds(5);

class Instability {
 public:
  // Records that a member has joined, or is alive again after being suspected or failed. `members`
  // is the number of live members. Other signs of instability count as `weight` such events.
  void note(std::size_t members, Instant now, std::size_t weight = 1);
  // The backoff factor, from 1 to kStretchMax: the decaying count divided by max(8, members / 20).
  // It returns to 1 at most three half-lives after the last call of note().
  [[nodiscard]] int stretch(std::size_t members, Instant now) const;

 private:
  [[nodiscard]] double level(Instant now) const;

  double level_ = 0;
  Instant noted_at_{};
};

}  // namespace muster::health
