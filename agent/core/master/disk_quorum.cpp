#include "agent/core/master/disk_quorum.h"

#include <algorithm>

namespace muster::agent {

namespace {

// Limits how often update() runs, because writes cause thousands of ticks a second.
constexpr Duration kDisksEvery = std::chrono::milliseconds(100);

}  // namespace

void DiskQuorum::update(const std::vector<ServerView>& servers, Instant now) {
  due_ = now + kDisksEvery;
  std::size_t voters = 0;
  failing_.clear();
  for (const ServerView& server : servers) {
    voters += server.voter ? 1 : 0;
    if (server.voter && server.disk_failing) failing_.push_back(server.name);
  }
  const bool enough = failing_.empty() || voters - failing_.size() > voters / 2;
  lost_since_ = enough ? kNever : std::min(lost_since_, now);
}

void DiskQuorum::end_term() {
  failing_.clear();
  lost_since_ = kNever;
  due_ = {};
}

std::string DiskQuorum::why() const {
  std::string text = "nothing was changed: the disk under the log of ";
  for (const NodeName& name : failing_) {
    if (name != failing_.front()) text += ", ";
    text += name;
  }
  text += " cannot be written";
  if (!own_error_.empty()) text += " (" + own_error_ + ")";
  return text +
         ", and without it no majority of the masters can store changes: make room there, or "
         "repair it; writes then resume automatically";
}

}  // namespace muster::agent
