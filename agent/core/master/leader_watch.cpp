#include "agent/core/master/leader_watch.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

namespace {

constexpr Duration kReconnectEvery = std::chrono::milliseconds(10);
// The connection attempts end after this time. Only the leader's silence can then show its failure.
constexpr Duration kReconnectFor = std::chrono::milliseconds(200);
constexpr Duration kHandOverInterval = std::chrono::seconds(30);

}  // namespace

LeaderWatch::LeaderWatch(NodeName self, Duration timeout, const std::optional<Leaderless>& before,
                         WallTime wall, Instant now)
    : self_(std::move(self)),
      timeout_(timeout),
      watched_since_(now - (before ? before->watched : Duration{})),
      leaderless_at_(before ? before->since : std::chrono::floor<std::chrono::seconds>(wall)) {}

bool LeaderWatch::on_leader(MasterId id, const NodeName& name, WallTime wall, Instant now) {
  if (name.empty() && !name_.empty()) {
    watched_since_ = now;
    leaderless_at_ = std::chrono::floor<std::chrono::seconds>(wall);
    // A stream that was lost long before has been replaced, or the leader would not have lasted.
    if (!lost_at_ || now - *lost_at_ > timeout_) lost_at_ = now;
  }
  id_ = id;
  return std::exchange(name_, name) != name;
}

bool LeaderWatch::on_named(const NodeName& name) {
  return !name.empty() && std::exchange(name_, name) != name;
}

bool LeaderWatch::on_stream_lost(const NodeName& node, Instant now) {
  if (node != name_ || lost_at_) return false;
  lost_at_ = now;
  reconnect_at_ = now;
  reconnect_until_ = now + kReconnectFor;
  return true;
}

bool LeaderWatch::take_reconnect(Instant now) {
  if (now < reconnect_at_) return false;
  const bool over = !lost_at_ || name_ == self_ || now >= reconnect_until_;
  reconnect_at_ = over ? kNever : now + kReconnectEvery;
  return !over;
}

bool LeaderWatch::on_nobody_listens(const NodeName& node) {
  if (node.empty() || node != name_ || node == self_) return false;
  reconnect_at_ = kNever;
  return true;
}

bool LeaderWatch::try_hand_over(Instant now) {
  if (handed_over_at_ && now - *handed_over_at_ < kHandOverInterval) return false;
  handed_over_at_ = now;
  return true;
}

bool LeaderWatch::has_no_recent_hand_over(Instant now) const {
  return !handed_over_at_ || now - *handed_over_at_ >= std::chrono::hours(1);
}

bool LeaderWatch::update(bool belongs, Instant now) {
  if (!belongs) watched_since_ = now;  // a spare master has no leader
  const bool lost = name_.empty() && now - watched_since_ >= timeout_;
  return std::exchange(quorum_lost_, lost) != lost;
}

Instant LeaderWatch::deadline() const {
  return std::min(reconnect_at_,
                  name_.empty() && !quorum_lost_ ? watched_since_ + timeout_ : kNever);
}

}  // namespace muster::agent
