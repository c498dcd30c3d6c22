#include "alerting/inactive_workloads.h"

#include <algorithm>

namespace muster::alerting {
namespace {

// Returns, by workload, the time of the first member change since a member was last active.
// Consecutive failed promotions therefore count as one inactive period.
std::map<std::string, WallTime> first_member_changes(const ClusterState& state) {
  std::map<std::string, WallTime> changes;
  for (const EventRecord& event : state.events) {
    if (event.kind == "member-active") {
      changes.erase(event.workload());
    } else if (event.kind == "activated" || event.kind.starts_with("member-")) {
      changes.emplace(event.workload(), event.at);
    }
  }
  return changes;
}

}  // namespace

std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                   const RuleCandidates& candidates) {
  std::map<std::string, WallTime> inactive;  // by workload: inactive since; zero if not known yet
  for (const auto& [name, record] : candidates.workloads()) {
    if (has_active(record->spec) && record->replicas() > 0 && !record->unmanaged) inactive[name];
  }
  if (inactive.empty()) return inactive;
  for (const auto& [id, candidate] : candidates.instances()) {
    const Placement& placement = *candidate;
    const auto node = state.nodes.find(placement.node);
    const auto entry = inactive.find(placement.workload);
    if (node == state.nodes.end() || entry == inactive.end()) continue;
    if (placement.status.standing != Standing::Active) continue;
    if (!placement.lost && !node->second.cut_off) {
      inactive.erase(entry);
    } else if (placement.lost && placement.active) {
      entry->second = node->second.since;
    }
  }
  if (inactive.empty()) return inactive;
  const std::map<std::string, WallTime> changes = first_member_changes(state);
  for (auto& [name, since] : inactive) {
    const auto change = changes.find(name);
    if (since == WallTime{} && change != changes.end()) since = change->second;
    since = std::max(since, state.workloads.at(name).applied_at);
  }
  return inactive;
}

}  // namespace muster::alerting
