// Decides whether other masters have faster disks than a coordinator whose own disk is slow.
//
// A core; owned by Master while it is the coordinator. Renewing leases needs no disk, but an
// election needs the disks of a majority. So while its own write waits, the coordinator appends an
// empty entry in each of several rounds. It hands over only if a majority of the voters store each
// entry within its round, while its own disk does not even store the first.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "base/time.h"
#include "failover/consensus/raft_engine.h"

namespace muster::agent {

class DiskComparison {
 public:
  // `round` is the time within which a disk must store an entry for an election to succeed.
  DiskComparison(MasterId self, Duration round) : self_(self), round_(round) {}

  // When step() is due. `waiting_since` is LogDisk::waiting_since().
  [[nodiscard]] Instant deadline(Instant waiting_since) const;

  struct Step {
    bool appends = false;    // the caller must append an empty entry now
    MasterId successor = 0;  // the master to hand over to; 0: none
  };
  // `last` is the log's last index. `has_errors` is true if the own disk reports errors.
  [[nodiscard]] Step step(const std::vector<failover::Progress>& servers, raft::Index last,
                          bool has_errors, Instant now);

 private:
  struct Test {
    std::set<MasterId> faster;  // the voters that have stored every entry in time
    raft::Index first;          // the first empty entry
    raft::Index awaited;        // the entry of the current round
    int rounds_left;
  };
  [[nodiscard]] Test begin(const std::vector<failover::Progress>& servers, raft::Index stored,
                           raft::Index last, bool has_errors, Instant now) const;

  MasterId self_;
  Duration round_;
  std::optional<Test> test_;
  Instant not_before_ = Instant::min();   // the next step
  Instant doubt_until_ = Instant::min();  // the other disks have recently been slow too
};

}  // namespace muster::agent
