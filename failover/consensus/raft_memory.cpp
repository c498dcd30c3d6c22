#include "failover/consensus/raft_memory.h"

#include <algorithm>
#include <utility>

namespace muster::failover {
namespace {

// The number of terms that are remembered. Elections are rare, and forgetting a term only means
// that a report about it proves nothing.
constexpr std::size_t kTermsMax = 1024;

}  // namespace

void RaftMemory::begin(raft::Term term, raft::Index last) { own_ = {{term, last}}; }

void RaftMemory::reach(raft::Term term, raft::Index last) {
  raft::Index& furthest = own_[term];
  furthest = std::max(furthest, last);
  if (own_.size() > kTermsMax) own_.erase(own_.begin());
}

bool RaftMemory::is_set_back(const raft::Reached& reported) const {
  if (own_.empty() || reported.term < own_.begin()->first) return false;
  const auto then = own_.find(reported.term);
  return then == own_.end() || then->second < reported.index;
}

void RaftMemory::note(const raft::Reached& reached) {
  raft::Reached& known = others_[reached.master];
  if (std::pair(reached.term, reached.index) > std::pair(known.term, known.index)) known = reached;
}

void RaftMemory::forget_all_but(const std::vector<raft::Server>& masters) {
  std::erase_if(others_, [&](const auto& one) {
    return std::none_of(masters.begin(), masters.end(),
                        [&](const raft::Server& master) { return master.id == one.first; });
  });
}

std::vector<raft::Reached> RaftMemory::others() const {
  std::vector<raft::Reached> all;
  all.reserve(others_.size() + 1);
  for (const auto& [id, reached] : others_) all.push_back(reached);
  return all;
}

}  // namespace muster::failover
