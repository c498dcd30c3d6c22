#include "discovery/directory.h"

#include <algorithm>

#include "discovery/news.h"

namespace muster::discovery {

using gossip::MemberState;

Directory::Directory(const std::optional<StoredServices>& stored, WallTime wall) {
  if (!stored) return;
  take({true, stored->services}, wall);
  // Without masters nobody would say so again: gossip does not speak of those long dead.
  for (const NodeName& node : stored->down) set_down(node, MemberState::Failed, wall);
  stale_since_ = stored->at;
}

std::uint64_t Directory::next_index(WallTime wall) const {
  const auto ms = std::max<std::int64_t>(wall.time_since_epoch().count(), 0);
  return std::max(list_.index + 1, static_cast<std::uint64_t>(ms));
}

void Directory::on_news(const ServiceNews& news, WallTime wall) {
  take(news, wall);
  stale_since_.reset();
}

void Directory::on_coordinator_lost(WallTime wall) {
  if (list_.known() && !stale_since_) stale_since_ = wall;
}

void Directory::take(const ServiceNews& news, WallTime wall) {
  const Services before = list_.services;
  apply_news(list_.services, news);
  if (list_.known() && list_.services.shares_all_with(before)) return;
  list_.index = next_index(wall);
  if (list_.last_ended == 0) list_.last_ended = list_.index;
  list_.services.changes_since(before, [&](const auto* was, const auto* is) {
    if (is != nullptr) return static_cast<void>(list_.changed.put(is->first, list_.index));
    list_.changed.erase(was->first);
    list_.last_ended = list_.index;
  });
}

void Directory::on_member(const MemberNews& news, WallTime wall, Instant now) {
  std::erase_if(failed_, [&](const auto& one) { return now - one.second > kAtOnce; });
  if (news.state != MemberState::Failed) {
    failed_.erase(news.node);
    const bool left = news.state == MemberState::Left;
    return set_down(news.node, left ? std::optional(news.state) : std::nullopt, wall);
  }
  if (news.was_live) failed_[news.node] = now;
  if (news.was_live && failed_.size() > news.live) {
    for (const auto& [node, at] : failed_) set_down(node, std::nullopt, wall);
    return;
  }
  // Of two members, neither can tell the other's end from a cut.
  const bool alone = news.live + failed_.size() <= 2;
  if (news.in_silence && !alone) return;
  const Duration wait = return_within(news.node);
  if (wait == Duration{0}) return set_down(news.node, news.state, wall);
  expected_[news.node] = now + wait;
}

Duration Directory::return_within(const NodeName& node) const {
  for (const auto& [name, service] : list_.services) {
    for (const auto& [id, one] : service.endpoints) {
      if (one.node == node) return std::chrono::milliseconds(one.return_within_ms);
    }
  }
  return Duration{0};
}

void Directory::tick(WallTime wall, Instant now) {
  for (const auto& [node, until] : std::map(expected_)) {
    if (until <= now) set_down(node, MemberState::Failed, wall);
  }
}

Instant Directory::deadline() const {
  Instant next = kNever;
  for (const auto& [node, until] : expected_) next = std::min(next, until);
  return next;
}

void Directory::set_down(const NodeName& node, std::optional<MemberState> state, WallTime wall) {
  expected_.erase(node);
  const auto known = list_.down.find(node);
  if (state == (known == list_.down.end() ? std::nullopt : std::optional(known->second))) return;
  if (state) list_.down.put(node, *state);
  if (!state) list_.down.erase(node);
  const std::uint64_t index = next_index(wall);
  for (const auto& [name, service] : list_.services) {
    const bool there = std::any_of(service.endpoints.begin(), service.endpoints.end(),
                                   [&](const auto& one) { return one.second.node == node; });
    if (!there) continue;
    list_.changed.put(name, index);
    list_.index = index;
  }
}

}  // namespace muster::discovery
