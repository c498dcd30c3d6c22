// Drives the rotation of the CA and of the gossip key, one step at a time.
//
// A core; owned by Master. Issuing says what the next step is. No step is taken by a clock that
// most masters disagree with, so this also watches the clocks.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "agent/core/clock_watch.h"
#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/master/issuing.h"
#include "agent/core/master/master_options.h"

namespace muster::agent {

class KeyRotation {
 public:
  // Pre: the references outlive it.
  KeyRotation(const Issuing& issuing, const AgentSessions& sessions, const WallAnchor& wall,
              Emit emit)
      : issuing_(issuing), sessions_(sessions), wall_(wall), emit_(std::move(emit)) {}

  // The command that begins one. Unavailable: this master's clock is wrong.
  [[nodiscard]] Result<CommandBody> begin(const ClusterState& state, rpc::Rotation rotation,
                                          const NodeName& self, Instant now);
  void look_again() { due_ = true; }
  // The next command, if one is due and this master coordinates. on_done() follows it.
  [[nodiscard]] std::optional<CommandBody> step(const ClusterState& state, Instant now);
  void on_done(bool applied);
  void watch_clocks(Instant now);  // when it is time
  void end_term();
  [[nodiscard]] std::vector<RotationView> views() const;

 private:
  void look_at_clocks(Instant now);

  const Issuing& issuing_;
  const AgentSessions& sessions_;
  const WallAnchor& wall_;
  Emit emit_;
  bool due_ = false;
  bool under_way_ = false;  // a step
  Rotations rotations_;     // as they were at the last look
  ClockWatch clocks_;
  Instant clocks_due_{};
};

}  // namespace muster::agent
