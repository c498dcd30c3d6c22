#include "failover/placement/agenda.h"

#include <algorithm>
#include <iterator>

namespace muster::failover {

void Agenda::follow(const ClusterState& state, const Occupancy& occupancy, std::uint32_t version) {
  if (std::exchange(version_, version) != version) {
    state_.workloads.clear();
    everywhere_.clear();
    single_holders_.clear();
  }
  changed_.clear();
  const bool same = state.placements.shares_all_with(state_.placements) &&
                    state.nodes.shares_all_with(state_.nodes) &&
                    state.workloads.shares_all_with(state_.workloads) &&
                    state.jobs.shares_all_with(state_.jobs);
  if (!same) unseen_ = parked_.size();
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    if (was != nullptr) everywhere_.erase(was->first);
    if (was != nullptr) single_holders_.erase(was->first);
    if (was != nullptr && is == nullptr) unpark(was->first);
    if (is == nullptr) return;
    if (is->second.spec.on_every_node && !is->second.spec.job) everywhere_.insert(is->first);
    if (is->second.replicas() == 1 && lease_of(is->second.spec) != Duration{0})
      single_holders_.insert(is->first);
    changed_.push_back(&is->second);
  });
  // If all workloads have changed, no names need to be collected.
  const bool all = changed_.size() == state.workloads.size();
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was != nullptr) note(was->second, false);
    if (is != nullptr) note(is->second, true);
    if (all) return;
    if (was != nullptr) keep(was->second.workload);
    if (is != nullptr) keep(is->second.workload);
  });
  bool suits_others = false;  // a node may have become, or ceased to be, a possible successor
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    suits_others = suits_others || was == nullptr || is == nullptr ||
                   was->second.info != is->second.info || was->second.marks != is->second.marks;
    if (all || is == nullptr) return;
    for (const Placement* placement : occupancy.instances_on(is->first)) keep(placement->workload);
  });
  if (suits_others) names_.append_range(single_holders_);
  for (const std::string& name : everywhere_) {
    const bool waits = !state.workloads.at(name).spec.after.empty();
    if (waits || !state.nodes.shares_all_with(state_.nodes)) keep(name);
  }
  state.jobs.changes_since(state_.jobs, [&](const auto* /*was*/, const auto* is) {
    if (is != nullptr) keep(is->first);
  });
  state_.jobs = state.jobs;
  state.unplaceable.changes_since(state_.unplaceable, [&](const auto* was, const auto* is) {
    if (!all) keep((is != nullptr ? is : was)->first);
  });
  state_.unplaceable = state.unplaceable;
  state_.workloads = state.workloads;
  state_.placements = state.placements;
  state_.nodes = state.nodes;
}

void Agenda::note(const Placement& placement, bool there) {
  if (!there) {
    departing_.erase(placement.instance);
    if (placement.replaces != 0) moves_.erase(moves_.find(placement.placed_at));
    return;
  }
  if (placement.lost || placement.wanted == Wanted::Stop) departing_.insert(placement.instance);
  if (placement.replaces != 0) moves_.insert(placement.placed_at);
}

void Agenda::park(const std::string& workload, const std::string& why) {
  const auto known = parked_.find(workload);
  if (known == parked_.end() || known->second != why) parked_.put(workload, why);
}

void Agenda::keep_parked(std::size_t most) {
  const std::size_t count = parked_.size() <= most ? parked_.size() : std::min(most, unseen_);
  auto next = parked_.lower_bound(next_parked_);
  for (std::size_t i = 0; i < count; ++i, ++next) {
    if (next == parked_.end()) next = parked_.begin();
    keep(next->first);
  }
  next_parked_ = next == parked_.end() ? "" : next->first;
  unseen_ = count == parked_.size() ? 0 : unseen_ - count;
}

std::vector<const WorkloadRecord*> Agenda::take(const Occupancy& occupancy, std::size_t most) {
  std::vector<const WorkloadRecord*> changed = take_all();
  if (changed.size() > most) {
    std::size_t idle = 0;
    std::erase_if(changed, [&](const WorkloadRecord* record) {
      const std::string& name = record->spec.name;
      if (!occupancy.instances_of(name).empty() || ++idle <= most) return false;
      if (!parked_.contains(name)) parked_.put(name, "it has not been planned yet");
      return true;
    });
    if (idle > most) unseen_ = parked_.size();
  }
  changed_ = std::move(changed);
  keep_parked(most);
  return take_all();
}

std::vector<const WorkloadRecord*> Agenda::take_all() {
  std::vector<std::string> names = std::exchange(names_, {});
  if (changed_.size() == state_.workloads.size()) return std::exchange(changed_, {});
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::vector<const WorkloadRecord*> named;
  for (const std::string& name : names) {
    const auto found = state_.workloads.find(name);
    if (found != state_.workloads.end()) named.push_back(&found->second);
  }
  std::vector<const WorkloadRecord*> all;
  std::set_union(changed_.begin(), changed_.end(), named.begin(), named.end(),
                 std::back_inserter(all),
                 [](const auto* a, const auto* b) { return a->spec.name < b->spec.name; });
  changed_.clear();
  return all;
}

}  // namespace muster::failover
