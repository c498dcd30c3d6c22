#include "failover/placement/agenda.h"

#include <algorithm>
#include <iterator>

namespace muster::failover {

void Agenda::follow(const ClusterState& state, const Occupancy& occupancy, std::uint32_t version) {
  if (std::exchange(version_, version) != version) {
    state_.workloads.clear();
    everywhere_.clear();
  }
  changed_.clear();
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    if (was != nullptr) everywhere_.erase(was->first);
    if (is == nullptr) return;
    if (is->second.spec.on_every_node && !is->second.spec.job) everywhere_.insert(is->first);
    changed_.push_back(&is->second);
  });
  const bool all = changed_.size() == state.workloads.size();  // then no name need be kept
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was != nullptr) note(was->second, false);
    if (is != nullptr) note(is->second, true);
    if (all) return;
    if (was != nullptr) keep(was->second.workload);
    if (is != nullptr) keep(is->second.workload);
  });
  state.nodes.changes_since(state_.nodes, [&](const auto* /*was*/, const auto* is) {
    if (all || is == nullptr) return;
    for (const Placement* copy : occupancy.copies_on(is->first)) keep(copy->workload);
  });
  for (const std::string& name : everywhere_) {
    const bool waits = !state.workloads.at(name).spec.after.empty();
    if (waits || !state.nodes.shares_all_with(state_.nodes)) keep(name);
  }
  state.jobs.changes_since(state_.jobs, [&](const auto* /*was*/, const auto* is) {
    if (is != nullptr) keep(is->first);
  });
  state_.jobs = state.jobs;
  for (const auto& [name, reasons] : state.unplaceable) keep(name);
  state_.workloads = state.workloads;
  state_.placements = state.placements;
  state_.nodes = state.nodes;
}

void Agenda::note(const Placement& copy, bool there) {
  if (!there) {
    departing_.erase(copy.instance);
    if (copy.replaces != 0) moves_.erase(moves_.find(copy.placed_at));
    return;
  }
  if (copy.lost || copy.wanted == Wanted::Stop) departing_.insert(copy.instance);
  if (copy.replaces != 0) moves_.insert(copy.placed_at);
}

std::vector<const WorkloadRecord*> Agenda::take() {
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
