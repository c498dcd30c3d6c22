// Tracks the log entries that are in flight to one follower, so that a slow link does not carry
// them twice.
//
// A core, used by raft_engine on the leader. With every heartbeat, the Raft library resends all
// entries that a follower has not confirmed, however large they are. That is unnecessary: a stream
// loses nothing unless it breaks, and then the follower refuses the next heartbeat.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "base/model/raft_types.h"
#include "failover/consensus/entry_log.h"

namespace muster::failover {

class AppendFlow {
 public:
  struct Range {
    raft::Index after = 0;
    raft::Index last = 0;  // equal to `after` for a heartbeat, which has no entries
  };
  // Returns the entries to send when the library asks for `wanted`. Pre: the log has those entries.
  [[nodiscard]] Range take(Range wanted, const EntryLog& log);
  void on_confirmed(raft::Index match);
  void on_refused();
  // True if so much is in flight that heartbeats may be delayed behind it.
  [[nodiscard]] bool is_busy() const;

 private:
  // the last index and the size in bytes of each message
  std::deque<std::pair<raft::Index, std::size_t>> unconfirmed_;
  std::size_t bytes_ = 0;
  raft::Index match_ = 0;
  bool searches_ = true;  // the end of the follower's log is not known yet
};

}  // namespace muster::failover
