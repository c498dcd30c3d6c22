// Which master leads, since when none does, and whether the quorum counts as lost.
//
// A core; owned by Master.
#pragma once

#include <optional>
#include <utility>

#include "agent/api/view.h"
#include "agent/core/electorate.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

class LeaderWatch {
 public:
  // `timeout`: without a leader for so long, the quorum is lost. `before`: as
  // MasterOptions::leaderless.
  LeaderWatch(NodeName self, Duration timeout, const std::optional<Leaderless>& before,
              WallTime wall, Instant now);

  [[nodiscard]] MasterId id() const { return id_; }  // 0: none is known
  [[nodiscard]] const NodeName& name() const {
    return name_;
  }  // likewise empty; may be is_unnamed()
  // Agents go by names: one that is not known yet helps them no more than none.
  [[nodiscard]] NodeName known_name() const { return is_unnamed(name_) ? NodeName() : name_; }
  // Both true: name() has changed.
  bool on_leader(MasterId id, const NodeName& name, WallTime wall, Instant now);
  bool on_named(const NodeName& name);  // its name may come later than its office

  // When the last leader was lost, until the next one serves.
  [[nodiscard]] std::optional<Instant> lost_at() const { return lost_at_; }
  void on_election_over() { lost_at_.reset(); }

  // A process that dies closes its sockets one after the other, and may seem to listen yet after
  // its streams broke. So the master connects again and again, until it is clear.
  [[nodiscard]] bool on_stream_lost(const NodeName& node, Instant now);  // true: that begins now
  [[nodiscard]] bool take_knock(Instant now);                  // true: connect to name() now
  [[nodiscard]] bool on_nobody_listens(const NodeName& node);  // true: the leader's process is gone

  // A consensus message has come. Returns for how long none had.
  [[nodiscard]] Duration on_master_heard(Instant now) {
    return now - std::exchange(master_heard_, now).value_or(now);
  }
  // Returns how long ago this master last ran.
  [[nodiscard]] Duration on_turn(Instant now) {
    return now - std::exchange(turn_, now).value_or(now);
  }
  // True once in a while at most: where no master reaches the workers, the lead must come to rest.
  [[nodiscard]] bool take_turn_to_give_way(Instant now);
  [[nodiscard]] bool has_rested(Instant now) const;  // it has not given way for a long time

  // `belongs`: this master is no spare. True: is_quorum_lost() has changed.
  [[nodiscard]] bool look(bool belongs, Instant now);
  [[nodiscard]] bool is_quorum_lost() const { return quorum_lost_; }
  // For people, over restarts. To a second: what the history keeps of it is exact then.
  [[nodiscard]] WallTime leaderless_since() const { return leaderless_at_; }
  [[nodiscard]] Instant deadline() const;

 private:
  NodeName self_;
  Duration timeout_;
  MasterId id_ = 0;
  NodeName name_;
  std::optional<Instant> lost_at_;
  Instant knock_at_ = kNever;
  Instant knock_until_{};
  Instant watched_since_;  // without a leader
  WallTime leaderless_at_;
  bool quorum_lost_ = false;
  std::optional<Instant> master_heard_;
  std::optional<Instant> turn_;
  std::optional<Instant> gave_way_;
};

}  // namespace muster::agent
