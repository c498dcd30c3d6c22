// How far was each master once, and is this disk older than that?
//
// A core; owned by raft_engine. A disk that was set back, with the whole machine or by copying old
// files, is sound in itself: only others can know that there was more on it. So masters remember
// how far each one was and say so in their messages. Nothing of this is kept on a disk: a cluster
// whose machines are all set back to about the same time begins again from what they have.
#pragma once

#include <map>
#include <vector>

#include "base/model/raft_types.h"

namespace muster::failover {

class RaftMemory {
 public:
  // --- this master ---
  // What its disk holds when it starts.
  void begin(raft::Term term, raft::Index last);
  // Where it is now: after each step, so that no term is missed in which anything was said.
  void reach(raft::Term term, raft::Index last);
  // Whether this disk must have been set back if `said` of this master is true. Terms never fall on
  // a disk, nor does what a follower has confirmed in a term, or its leader stored, disappear
  // before a later term begins. Of the time before the start the disk's own term is all that is
  // known: what was said of an earlier one proves nothing.
  [[nodiscard]] bool is_set_back(const raft::Reached& said) const;

  // --- the others ---
  void note(const raft::Reached& reached);  // what is older than what is known changes nothing
  void forget_all_but(const std::vector<raft::Server>& masters);
  [[nodiscard]] std::vector<raft::Reached> others() const;

 private:
  std::map<raft::Term, raft::Index> own_;  // the furthest in each term since the start
  std::map<MasterId, raft::Reached> others_;
};

}  // namespace muster::failover
