// Drives the rotation of the CA and of the gossip key, one step at a time.
//
// A core; owned by Master. Issuing determines the next step. A CA rotation must not proceed by a
// clock that most masters disagree with, so this class also compares the clocks.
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
  // Pre: the references outlive this object.
  KeyRotation(const Issuing& issuing, const AgentSessions& sessions, const WallAnchor& wall,
              Emit emit)
      : issuing_(issuing), sessions_(sessions), wall_(wall), emit_(std::move(emit)) {}

  // Returns the command that begins a rotation. Fails with Unavailable if this master's clock is
  // wrong.
  [[nodiscard]] Result<CommandBody> begin(const ClusterState& state, rpc::Rotation rotation,
                                          const NodeName& self, Instant now);
  void mark_due() { due_ = true; }
  // Returns the next command, if one is due and this master is the coordinator. on_done() must
  // follow.
  [[nodiscard]] std::optional<CommandBody> step(const ClusterState& state, Instant now);
  void on_done(bool applied);
  void watch_clocks(Instant now);  // compares the clocks, if that is due
  void end_term();
  [[nodiscard]] std::vector<RotationView> views() const;

 private:
  void compare_clocks(Instant now);

  const Issuing& issuing_;
  const AgentSessions& sessions_;
  const WallAnchor& wall_;
  Emit emit_;
  bool due_ = false;
  bool under_way_ = false;  // a step is in progress
  Rotations rotations_;     // as of the last step()
  ClockWatch clocks_;
  Instant clocks_due_{};
};

}  // namespace muster::agent
