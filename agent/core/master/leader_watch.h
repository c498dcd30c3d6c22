// Tracks which master leads, since when there is no leader, and whether the quorum counts as lost.
//
// A core; owned by Master.
#pragma once

#include <optional>
#include <utility>

#include "agent/core/electorate.h"
#include "api/view.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

class LeaderWatch {
 public:
  // The quorum counts as lost after `timeout` without a leader. `before` is
  // MasterOptions::leaderless.
  LeaderWatch(NodeName self, Duration timeout, const std::optional<Leaderless>& before,
              WallTime wall, Instant now);

  [[nodiscard]] MasterId id() const { return id_; }  // 0 if no leader is known
  // Empty if no leader is known. After a restart it may be an address instead (see is_unnamed()).
  [[nodiscard]] const NodeName& name() const { return name_; }
  // Empty while the leader's name is unknown, because agents find the coordinator by name.
  [[nodiscard]] NodeName known_name() const { return is_unnamed(name_) ? NodeName() : name_; }
  // on_leader() and on_named() return true if name() has changed.
  bool on_leader(MasterId id, const NodeName& name, WallTime wall, Instant now);
  bool on_named(const NodeName& name);  // the leader's name may become known after its ID

  // When the last leader was lost; set until the next leader serves.
  [[nodiscard]] std::optional<Instant> lost_at() const { return lost_at_; }
  void on_election_over() { lost_at_.reset(); }

  // A dying process closes its sockets one by one, and may still accept connections after its
  // streams broke. So the master connects to the leader repeatedly, until the outcome is clear.
  // Returns true if those connection attempts begin.
  [[nodiscard]] bool on_stream_lost(const NodeName& node, Instant now);
  [[nodiscard]] bool take_reconnect(Instant now);  // true if it is time to connect to name()
  // Call when `node` has refused a connection. Returns true if it is the leader, whose process is
  // then gone.
  [[nodiscard]] bool on_nobody_listens(const NodeName& node);

  // Call for each consensus message. Returns the time since the previous one.
  [[nodiscard]] Duration on_master_heard(Instant now) {
    return now - std::exchange(master_heard_, now).value_or(now);
  }
  // Call in each turn of the control loop. Returns the time since the previous call.
  [[nodiscard]] Duration on_turn(Instant now) {
    return now - std::exchange(turn_, now).value_or(now);
  }
  // Returns true if this master may hand over leadership. This is rate-limited, so that leadership
  // does not keep moving when no master reaches the workers.
  [[nodiscard]] bool try_hand_over(Instant now);
  // True if this master has not handed over leadership for an hour.
  [[nodiscard]] bool has_no_recent_hand_over(Instant now) const;

  // `belongs` is false on a spare master, which is not one of the cluster's masters yet. Returns
  // true if is_quorum_lost() has changed.
  [[nodiscard]] bool update(bool belongs, Instant now);
  [[nodiscard]] bool is_quorum_lost() const { return quorum_lost_; }
  [[nodiscard]] bool is_quorum_lost_for(Duration time, Instant now) const {
    return quorum_lost_ && now - watched_since_ >= time;
  }
  // For display; kept across restarts. Rounded down to a second, so that the history stores it
  // exactly.
  [[nodiscard]] WallTime leaderless_since() const { return leaderless_at_; }
  [[nodiscard]] Instant deadline() const;

 private:
  NodeName self_;
  Duration timeout_;
  MasterId id_ = 0;
  NodeName name_;
  std::optional<Instant> lost_at_;
  Instant reconnect_at_ = kNever;
  Instant reconnect_until_{};
  Instant watched_since_;  // start of the time without a leader
  WallTime leaderless_at_;
  bool quorum_lost_ = false;
  std::optional<Instant> master_heard_;
  std::optional<Instant> turn_;
  std::optional<Instant> handed_over_at_;
};

}  // namespace muster::agent
