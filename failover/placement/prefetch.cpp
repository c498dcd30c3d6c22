#include "failover/placement/prefetch.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "failover/state/pins.h"

namespace muster::failover {

namespace {

void add_prefetch(const WorkloadRecord& record, Prefetches& node) {
  Prefetch one{record.spec.artifacts};
  if (record.spec.prefetch) {
    one.image = record.spec.image;
    one.image_pull_secret = record.spec.image_pull_secret;
    one.image_builds = image_builds_of(record, record.revision);
    std::erase(one.image_builds, kOneBuildMark);  // only a start chooses a build
  }
  if (!std::ranges::contains(node, one)) node.push_back(std::move(one));
}

}  // namespace

void Prefetcher::follow(const ClusterState& state) {
  if (state.placements.shares_all_with(state_.placements) &&
      state.nodes.shares_all_with(state_.nodes) &&
      state.workloads.shares_all_with(state_.workloads))
    return;
  const bool was_indexed = !successors_.empty();
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    const std::string& name = (is != nullptr ? is : was)->first;
    const WorkloadSpec* spec = is != nullptr ? &is->second.spec : nullptr;
    if (spec != nullptr && (spec->prefetch || !spec->artifacts.empty()) && !spec->on_every_node) {
      const std::set<NodeName>& successors = successors_[name];
      changed_.insert(successors.begin(), successors.end());
    } else if (successors_.contains(name)) {
      set_successors(name, {});
      successors_.erase(name);
    }
  });
  state_.placements = state.placements;
  state_.nodes = state.nodes;
  state_.workloads = state.workloads;
  // Following an empty state releases the memory of the previous state.
  if (was_indexed && successors_.empty()) occupancy_.follow({});
  unseen_ = successors_.size();
}

void Prefetcher::set_successors(const std::string& workload, std::set<NodeName> successors) {
  std::set<NodeName>& before = successors_.at(workload);
  if (before == successors) return;
  for (const NodeName& node : before) {
    std::set<std::string>& workloads = by_node_.at(node);
    workloads.erase(workload);
    if (workloads.empty()) by_node_.erase(node);
    changed_.insert(node);
  }
  for (const NodeName& node : successors) by_node_[node].insert(workload);
  changed_.insert(successors.begin(), successors.end());
  before = std::move(successors);
}

std::set<NodeName> Prefetcher::advance(std::size_t choices) {
  if (unseen_ != 0) occupancy_.follow(state_);
  for (std::size_t made = 0; unseen_ != 0 && made < choices; --unseen_) {
    const auto next = successors_.lower_bound(next_);
    const std::string& name = (next != successors_.end() ? next : successors_.begin())->first;
    next_ = name + '\0';
    std::set<NodeName> holders;
    for (const Placement* placement : occupancy_.instances_of(name)) {
      if (placement->wanted == Wanted::Run && state_.nodes.contains(placement->node))
        holders.insert(placement->node);
      if (holders.size() == kHoldersMax) break;
    }
    std::set<NodeName> successors;
    for (const NodeName& holder : holders)
      successors.insert(occupancy_.choose(state_.workloads.at(name).spec, {}, holder).node);
    successors.erase("");
    set_successors(name, std::move(successors));
    made += std::max<std::size_t>(holders.size(), 1);
  }
  return std::exchange(changed_, {});
}

Prefetches Prefetcher::of(const NodeName& node) const {
  Prefetches all;
  const auto found = by_node_.find(node);
  if (found == by_node_.end()) return all;
  for (const std::string& name : found->second) add_prefetch(state_.workloads.at(name), all);
  return all;
}

Pins newest_secrets(const ClusterState& state, const std::set<std::string>& names) {
  Pins pins;
  for (const std::string& name : names) pins.push_back(newest_secret(state, name));
  std::erase_if(pins, [](const Pin& pin) { return pin.version == 0; });
  return pins;
}

}  // namespace muster::failover
