// Remembers how far each master's log has reached, to detect a disk that was set back to an older
// state.
//
// A core; owned by raft_engine. A disk that was restored from a machine snapshot or from old files
// is consistent in itself. Only the other masters can know that it once had more. So masters
// remember each other's progress, and report it in their messages. None of this is stored on disk:
// if all machines are set back to about the same time, the cluster continues from what they have.
#pragma once

#include <map>
#include <vector>

#include "base/model/raft_types.h"

namespace muster::failover {

class RaftMemory {
 public:
  // --- this master ---
  // Records what the disk holds at startup.
  void begin(raft::Term term, raft::Index last);
  // Records the current position. Call this after each step, so that no term is missed in which
  // this master has sent a message.
  void reach(raft::Term term, raft::Index last);
  // True if `reported`, another master's report about this one, proves that this disk was set back.
  // The term on a disk never decreases. Entries that a follower has confirmed in a term, or that
  // its leader has stored, do not disappear before a later term begins. A report about a term
  // before the one on the disk at startup proves nothing, because nothing is known of those terms.
  [[nodiscard]] bool is_set_back(const raft::Reached& reported) const;

  // --- the other masters ---
  void note(const raft::Reached& reached);  // ignores a report that is older than the known one
  void forget_all_but(const std::vector<raft::Server>& masters);
  [[nodiscard]] std::vector<raft::Reached> others() const;

 private:
  std::map<raft::Term, raft::Index> own_;  // the highest index in each term since startup
  std::map<MasterId, raft::Reached> others_;
};

}  // namespace muster::failover
