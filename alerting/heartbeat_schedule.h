// Decides when the coordinator sends the heartbeat (dead man's switch).
//
// A core; owned by Dispatcher. A heartbeat is sent only if every step that alerting depends on has
// worked since the last one: a write to the replicated state, and an evaluation of the rules on the
// coordinator's own node.
#pragma once

#include <optional>
#include <utility>

#include "base/model/cluster_state.h"
#include "base/time.h"

namespace muster::alerting {

class HeartbeatSchedule {
 public:
  enum class Action {
    Wait,
    Write,  // write a command, even an empty one, and report its success with on_written()
    Send,
  };

  // `self` is the coordinator's node.
  explicit HeartbeatSchedule(NodeName self) : self_(std::move(self)) {}

  void make_due() { next_at_ = {}; }
  void on_written() { written_ = true; }
  void on_rules_evaluated() { rules_evaluated_ = true; }

  // `interval` is nullopt if no heartbeats are to be sent.
  [[nodiscard]] Action step(const ClusterState& state, std::optional<Duration> interval,
                            Instant now);
  // An overdue heartbeat has no deadline, because it waits for on_written() or
  // on_rules_evaluated().
  [[nodiscard]] Instant deadline() const { return overdue_ ? kNever : next_at_; }

 private:
  NodeName self_;
  Instant next_at_{};
  bool overdue_ = false;
  // Progress since the last heartbeat:
  bool write_requested_ = false;
  bool written_ = false;
  bool rules_evaluated_ = false;
};

}  // namespace muster::alerting
