// Computes how much longer than the election timeout a follower waits for a leader that has been
// slow.
//
// A core, used by raft_engine. Replacing an overloaded leader does not help: the next leader gets
// the same work, and all agents must register with it too. A follower does not wait for a leader
// whose process has exited.
#pragma once

#include <algorithm>
#include <cstdint>

namespace muster::failover {

class TimeoutExtension {
 public:
  using Millis = std::uint64_t;
  static constexpr Millis kMax = 1000;

  // A message from the leader arrived `late` milliseconds after a heartbeat was due.
  void on_late(Millis late, Millis now) {
    const Millis wanted = std::min(kMax, kPerLateness * late);
    if (wanted < extra(now)) return;
    extra_ = wanted;
    until_ = now + kKeptFor;
  }
  [[nodiscard]] Millis extra(Millis now) const { return now < until_ ? extra_ : 0; }

 private:
  static constexpr Millis kPerLateness = 8;
  static constexpr Millis kKeptFor = 10'000;

  Millis extra_ = 0;
  Millis until_ = 0;
};

}  // namespace muster::failover
