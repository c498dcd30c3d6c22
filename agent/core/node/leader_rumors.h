// Decides when an agent acts on gossip that names a new coordinator.
//
// A core; owned by Session. Any member can spread such a rumor, so false ones must not keep an
// agent busy or take it from its coordinator. Rumors are rate-limited, and a registered agent
// follows one only if its own coordinator does not answer a heartbeat in time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::agent {

class LeaderRumors {
 public:
  // The pause after a rumor starts at `first_pause`, and doubles until the agent is registered.
  LeaderRumors(Duration first_pause, Duration pause_max)
      : first_pause_(first_pause), pause_max_(pause_max), pause_(first_pause) {}

  // Returns false if a rumor that arrives now must be ignored.
  [[nodiscard]] bool admit(Instant now) {
    if (now < paused_until_) return false;
    paused_until_ = now + pause_;
    pause_ = std::min(pause_ * 2, pause_max_);
    return true;
  }
  void on_registered(Instant now) {
    pause_ = first_pause_;
    paused_until_ = std::min(paused_until_, now + pause_);
  }

  // A rumor says that `name` leads. The rumor is disproved if heartbeat `sequence` is answered by
  // `until`.
  void begin_doubt(const NodeName& name, std::uint64_t sequence, Instant until) {
    successor_ = name;
    doubt_sequence_ = sequence;
    doubt_until_ = until;
  }
  void on_ack(std::uint64_t sequence) {
    if (sequence >= doubt_sequence_) end_doubt();
  }
  void end_doubt() { successor_.clear(); }
  // The leader that a pending rumor names; empty if no rumor is pending.
  [[nodiscard]] const NodeName& successor() const { return successor_; }
  // Returns the successor if the time to disprove the rumor is over, and otherwise an empty name.
  [[nodiscard]] NodeName take_due_successor(Instant now) {
    return now >= doubt_until_ ? std::exchange(successor_, {}) : NodeName();
  }
  [[nodiscard]] Instant deadline() const { return successor_.empty() ? kNever : doubt_until_; }

 private:
  Duration first_pause_;
  Duration pause_max_;
  Duration pause_;
  Instant paused_until_{};
  NodeName successor_;
  std::uint64_t doubt_sequence_ = 0;
  Instant doubt_until_{};
};

}  // namespace muster::agent
