// Which entries are on their way to one follower, so that a slow link does not get them twice.
//
// A core, used by raft_engine while it leads. The library repeats all that a follower has not
// confirmed with every heartbeat, whatever its size. A stream loses nothing unless it breaks, and
// then the follower refuses the next heartbeat.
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
    raft::Index last = 0;  // `after`: no entries, which is a heartbeat
  };
  // What is to be sent when the library asks for `wanted`. Pre: the log has those entries.
  [[nodiscard]] Range take(Range wanted, const EntryLog& log);
  void on_confirmed(raft::Index match);
  void on_refused();
  // So much is on its way that heartbeats may wait behind it.
  [[nodiscard]] bool is_busy() const;

 private:
  std::deque<std::pair<raft::Index, std::size_t>> unconfirmed_;  // last index and bytes of each
  std::size_t bytes_ = 0;
  raft::Index match_ = 0;
  bool searches_ = true;  // it is not known where the follower's log ends
};

}  // namespace muster::failover
