// Tracks how late a busy coordinator reads its agents' messages, and how much it lengthens their
// heartbeat interval in response.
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
    raise_slack(kSlackPerDelay * delay, now);
  }
  // The current delay. An agent's silence counts only beyond it.
  [[nodiscard]] Duration now() const { return delay_; }
  // The time to add to heartbeat_slack(). It decays slowly, and is zero in a small cluster.
  [[nodiscard]] Duration slack(std::size_t nodes, Instant now) const {
    return std::min(extra_slack(now),
                    kSlackPerDelay * heartbeat_slack(nodes) + reconnect_wait(nodes));
  }
  // Call during a burst of registrations.
  void on_burst(Instant now) { raise_slack(kSlackForBurst, now); }

 private:
  static constexpr Duration kSlackForBurst = std::chrono::seconds(2);
  static constexpr int kSlackPerDelay = 4;
  static constexpr Duration kExtraSlackMax = std::chrono::seconds(4);
  static constexpr int kFadesWithin = 5;  // the extra slack shrinks by 1 s in this many seconds

  void raise_slack(Duration wanted, Instant now) {
    extra_slack_ = std::max(extra_slack(now), std::min(wanted, kExtraSlackMax));
    set_at_ = now;
  }
  [[nodiscard]] Duration extra_slack(Instant now) const {
    return std::max(Duration{0}, extra_slack_ - (now - set_at_) / kFadesWithin);
  }

  Duration delay_{0};
  Duration extra_slack_{0};
  Instant set_at_{};
};

}  // namespace muster::agent
