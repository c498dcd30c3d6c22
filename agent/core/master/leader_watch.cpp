#include "agent/core/master/leader_watch.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

namespace {

constexpr Duration kKnockEvery = std::chrono::milliseconds(10);
constexpr Duration kKnockFor = std::chrono::milliseconds(200);  // then silence alone counts
constexpr Duration kGiveWayEvery = std::chrono::seconds(30);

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
    if (!lost_at_) lost_at_ = now;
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
  knock_at_ = now;
  knock_until_ = now + kKnockFor;
  return true;
}

bool LeaderWatch::take_knock(Instant now) {
  if (now < knock_at_) return false;
  const bool over = !lost_at_ || name_ == self_ || now >= knock_until_;
  knock_at_ = over ? kNever : now + kKnockEvery;
  return !over;
}

bool LeaderWatch::on_nobody_listens(const NodeName& node) {
  if (node.empty() || node != name_ || node == self_) return false;
  knock_at_ = kNever;
  return true;
}

bool LeaderWatch::take_turn_to_give_way(Instant now) {
  if (gave_way_ && now - *gave_way_ < kGiveWayEvery) return false;
  gave_way_ = now;
  return true;
}

bool LeaderWatch::has_rested(Instant now) const {
  return !gave_way_ || now - *gave_way_ >= std::chrono::hours(1);
}

bool LeaderWatch::look(bool belongs, Instant now) {
  if (!belongs) watched_since_ = now;  // nobody leads a spare
  const bool lost = name_.empty() && now - watched_since_ >= timeout_;
  return std::exchange(quorum_lost_, lost) != lost;
}

Instant LeaderWatch::deadline() const {
  return std::min(knock_at_, name_.empty() && !quorum_lost_ ? watched_since_ + timeout_ : kNever);
}

}  // namespace muster::agent
