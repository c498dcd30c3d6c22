// How late a busy coordinator reads its agents, and how much less it asks of them for that.
//
// A core; owned by AgentSessions. Masters and agents with leases are always read at once.
#pragma once

#include <algorithm>
#include <cstddef>

#include "agent/core/coordinator/agent_pacing.h"
#include "base/time.h"

namespace muster::agent {

class InputDelay {
 public:
  void set(Duration delay, Instant now) {
    delay_ = delay;
    relieve(kReliefPerDelay * delay, now);
  }
  // An agent's silence counts only beyond this.
  [[nodiscard]] Duration now() const { return delay_; }
  // Added to heartbeat_slack(). It fades slowly, and a small cluster gains nothing by it.
  [[nodiscard]] Duration slack(std::size_t nodes, Instant now) const {
    return std::min(relief(now), kReliefPerDelay * heartbeat_slack(nodes) + reconnect_wait(nodes));
  }
  void on_crowd(Instant now) { relieve(kReliefForCrowd, now); }  // of registrations

 private:
  static constexpr Duration kReliefForCrowd = std::chrono::seconds(2);
  static constexpr int kReliefPerDelay = 4;
  static constexpr Duration kReliefMax = std::chrono::seconds(4);
  static constexpr int kFadesWithin = 5;  // times its length

  void relieve(Duration wanted, Instant now) {
    relief_ = std::max(relief(now), std::min(wanted, kReliefMax));
    set_at_ = now;
  }
  [[nodiscard]] Duration relief(Instant now) const {
    return std::max(Duration{0}, relief_ - (now - set_at_) / kFadesWithin);
  }

  Duration delay_{0};
  Duration relief_{0};
  Instant set_at_{};
};

}  // namespace muster::agent
