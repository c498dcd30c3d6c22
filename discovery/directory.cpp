#include "discovery/directory.h"

#include <algorithm>
#include <utility>

#include "discovery/updates.h"

namespace muster::discovery {
namespace {

std::string key_of(const ListedRegistration& listed) {
  return registration_key(listed.service.node, listed.service.id);
}

}  // namespace

using gossip::MemberState;

Directory::Directory(const std::optional<StoredServices>& stored, WallTime wall) {
  if (!stored) return;
  take({true, stored->services}, wall);
  // Without masters, nothing would report these failures again: gossip does not mention nodes that
  // failed long ago.
  for (const NodeName& node : stored->down) set_down(node, MemberState::Failed, wall);
  stale_since_ = stored->at;
}

std::uint64_t Directory::next_index(WallTime wall) const {
  const auto ms = std::max<std::int64_t>(wall.time_since_epoch().count(), 0);
  return std::max(list_.index + 1, static_cast<std::uint64_t>(ms));
}

void Directory::on_services(const ServiceUpdate& update, WallTime wall) {
  take(update, wall);
  stale_since_.reset();
}

void Directory::on_nodes(const NodeUpdate& update, WallTime wall) {
  if (update.restart || !next_nodes_) next_nodes_ = update.restart ? ListedNodes() : list_.nodes;
  for (const NodeName& node : update.gone) next_nodes_->erase(node);
  for (const auto& [name, node] : update.changed) next_nodes_->put(name, node);
  if (update.more) return;
  const ListedNodes before = std::exchange(list_.nodes, *std::exchange(next_nodes_, std::nullopt));
  if (!list_.known()) return;
  const std::uint64_t index = next_index(wall);
  list_.nodes.changes_since(before, [&](const auto* was, const auto* is) {
    if (was != nullptr && is != nullptr && was->second == is->second) return;
    list_.index = index;
    if (const auto* entry = is != nullptr ? is : was) touch(entry->first);
  });
}

void Directory::touch(const NodeName& node) {
  list_.nodes_index = list_.index;
  const auto there = on_node_.find(node);
  if (there == on_node_.end()) return;
  for (const auto& service : there->second.services) list_.changed.put(*service, list_.index);
}

void Directory::on_coordinator_lost(WallTime wall) {
  next_nodes_.reset();
  if (list_.known() && !stale_since_) stale_since_ = wall;
}

void Directory::take(const ServiceUpdate& update, WallTime wall) {
  const Services before = list_.services;
  apply_update(list_.services, update);
  if (list_.known() && list_.services.shares_all_with(before)) return;
  list_.index = next_index(wall);
  if (list_.last_ended == 0) list_.last_ended = list_.nodes_index = list_.index;
  list_.services.changes_since(before, [&](const auto* was, const auto* is) {
    static const Service none;
    if (is != nullptr) {
      index(is->first, was != nullptr ? was->second : none, is->second);
      list_.changed.put(is->first, list_.index);
    } else if (was != nullptr) {
      index(was->first, was->second, none);
      list_.changed.erase(was->first);
      list_.last_ended = list_.index;
    }
  });
}

void Directory::index(const std::string& service, const Service& was, const Service& is) {
  const auto name = std::make_shared<const std::string>(service);
  is.endpoints.changes_since(was.endpoints, [&](const auto* gone, const auto* come) {
    if (gone != nullptr && gone->second.registered) {
      // The service may have been renamed, and may already be indexed under its new name.
      const std::string key = key_of(*gone->second.registered);
      const auto known = list_.registered.find(key);
      if (known != list_.registered.end() && known->second == service) list_.registered.erase(key);
    }
    if (come != nullptr && come->second.registered)
      list_.registered.put(key_of(*come->second.registered), service);
    if (gone != nullptr && !gone->second.node.empty()) {
      auto& names = on_node_.at(gone->second.node).services;
      names.erase(std::ranges::find_if(names, [&](const auto& one) { return *one == service; }));
      if (names.empty()) on_node_.erase(gone->second.node);
    }
    if (come != nullptr && !come->second.node.empty()) {
      OnNode& there = on_node_[come->second.node];
      there.return_within_ms = come->second.return_within_ms;
      there.services.push_back(name);
    }
  });
}

void Directory::forget_failures(Instant now) {
  if (failed_first_ == kNever || now - failed_first_ <= kFailureWindow) return;
  std::erase_if(failed_, [&](const auto& one) { return now - one.second > kFailureWindow; });
  failed_first_ = kNever;
  for (const auto& [node, at] : failed_) failed_first_ = std::min(failed_first_, at);
}

void Directory::on_member(const MemberUpdate& update, WallTime wall, Instant now) {
  forget_failures(now);
  if (update.state != MemberState::Failed) {
    failed_.erase(update.node);
    const bool left = update.state == MemberState::Left;
    return set_down(update.node, left ? std::optional(update.state) : std::nullopt, wall);
  }
  if (update.was_live) {
    failed_[update.node] = now;
    failed_first_ = std::min(failed_first_, now);
  }
  if (update.was_live && failed_.size() > update.live) {
    for (const auto& [node, at] : failed_) set_down(node, std::nullopt, wall);
    return;
  }
  // If this agent hears no member at all, the fault may be its own, so ignore the failure. A
  // cluster of two is exempt: neither member can ever distinguish the other's failure from a
  // network cut.
  const bool alone = update.live + failed_.size() <= 2;
  if (update.in_silence && !alone) return;
  const Duration wait = return_within(update.node);
  if (wait == Duration{0}) return set_down(update.node, update.state, wall);
  expected_[update.node] = now + wait;
}

Duration Directory::return_within(const NodeName& node) const {
  const auto there = on_node_.find(node);
  return std::chrono::milliseconds(there == on_node_.end() ? 0 : there->second.return_within_ms);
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
  if (!list_.known() || (!on_node_.contains(node) && !list_.nodes.contains(node))) return;
  list_.index = next_index(wall);
  touch(node);
}

}  // namespace muster::discovery
