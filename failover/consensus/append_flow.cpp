#include "failover/consensus/append_flow.h"

#include <algorithm>

namespace muster::failover {
namespace {

constexpr std::size_t kRepeatedBytesMax = std::size_t{16} << 10;
// The limit while the end of the follower's log is unknown. Small, because the entries may be
// refused.
constexpr std::size_t kSearchBytesMax = std::size_t{64} << 10;

}  // namespace

bool AppendFlow::is_busy() const { return bytes_ > kRepeatedBytesMax; }

AppendFlow::Range AppendFlow::take(Range wanted, const EntryLog& log) {
  if (!unconfirmed_.empty() && wanted.after < unconfirmed_.back().first) {
    if (is_busy()) {
      wanted.after = unconfirmed_.back().first;
      wanted.last = searches_ ? wanted.after : std::max(wanted.after, wanted.last);
    }
    while (!unconfirmed_.empty() && wanted.after < unconfirmed_.back().first) {
      bytes_ -= unconfirmed_.back().second;
      unconfirmed_.pop_back();
    }
  }
  std::size_t bytes = 0;
  for (raft::Index index = wanted.after + 1; index <= wanted.last; ++index) {
    bytes += log.at(index)->data->size();
    if (searches_ && bytes >= kSearchBytesMax) wanted.last = index;
  }
  if (wanted.last > wanted.after) unconfirmed_.emplace_back(wanted.last, bytes);
  bytes_ += bytes;
  return wanted;
}

void AppendFlow::on_confirmed(raft::Index match) {
  searches_ = searches_ && match <= match_;
  match_ = match;
  while (!unconfirmed_.empty() && unconfirmed_.front().first <= match) {
    bytes_ -= unconfirmed_.front().second;
    unconfirmed_.pop_front();
  }
}

void AppendFlow::on_refused() {
  unconfirmed_.clear();
  bytes_ = 0;
  searches_ = true;
}

}  // namespace muster::failover
