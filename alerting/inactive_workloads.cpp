#include "alerting/inactive_workloads.h"

#include <algorithm>

namespace muster::alerting {
namespace {

// By workload: the first change of a member since one was active last. Promotions that fail one
// after the other are one time without.
std::map<std::string, WallTime> first_turns(const ClusterState& state) {
  std::map<std::string, WallTime> turns;
  for (const EventRecord& event : state.events) {
    if (event.kind == "member-active") {
      turns.erase(event.workload());
    } else if (event.kind == "activated" || event.kind.starts_with("member-")) {
      turns.emplace(event.workload(), event.at);
    }
  }
  return turns;
}

}  // namespace

std::map<std::string, WallTime> inactive_workloads(const ClusterState& state,
                                                   const Notables& notables) {
  std::map<std::string, WallTime> without;  // since when; 0: the events say
  for (const auto& [name, record] : notables.workloads()) {
    if (has_active(record->spec) && record->replicas() > 0 && !record->unmanaged) without[name];
  }
  if (without.empty()) return without;
  for (const auto& [id, notable] : notables.copies()) {
    const Placement& copy = *notable;
    const auto node = state.nodes.find(copy.node);
    const auto entry = without.find(copy.workload);
    if (node == state.nodes.end() || entry == without.end()) continue;
    if (copy.status.standing != Standing::Active) continue;
    if (!copy.lost && !node->second.cut_off) {
      without.erase(entry);
    } else if (copy.lost && copy.active) {
      entry->second = node->second.since;
    }
  }
  if (without.empty()) return without;
  const std::map<std::string, WallTime> turns = first_turns(state);
  for (auto& [name, since] : without) {
    const auto turn = turns.find(name);
    if (since == WallTime{} && turn != turns.end()) since = turn->second;
    since = std::max(since, state.workloads.at(name).applied_at);
  }
  return without;
}

}  // namespace muster::alerting
