#include "health/checks/checkers.h"

#include <algorithm>
#include <set>

#include "base/rng.h"

namespace muster::health {

bool CheckerChoice::follow(const ClusterState& state) {
  bool changed = false;
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    if (is == nullptr) {
      changed = candidates_.erase(was->first) != 0 || changed;
      return;
    }
    const NodeRecord& node = is->second;
    Candidate now{mix_bits(fnv1a64(is->first)),
                  node.info.zone,
                  node.info.labels,
                  node.info.takes_workloads,
                  node.info.takes_root_workloads,
                  node.state == NodeState::Alive && !node.cut_off && !node.leaves(),
                  node.maintenance != Maintenance::None};
    Candidate& known = candidates_[is->first];
    changed = changed || known != now;
    known = std::move(now);
  });
  nodes_ = state.nodes;
  return changed;
}

bool CheckerChoice::suits(const NodeName& name, const Candidate& node, const CheckSpec& spec) {
  const auto is_met = [&](const Constraint& one) {
    return meets(name, node.zone, node.labels, one);
  };
  return std::ranges::all_of(spec.constraints, is_met) &&
         why_check_forbidden(spec, {node.programs, node.as_root}).empty();
}

std::vector<Checker> CheckerChoice::choose(const CheckSpec& spec) const {
  const std::optional<std::uint32_t> wanted = checkers_wanted(spec);
  std::vector<Checker> chosen;
  if (wanted == 0U) return chosen;
  if (spec.registered) {
    const auto own = candidates_.find(spec.registered->node);
    if (own != candidates_.end() && !spec.registered->is_maintenance())
      chosen.push_back({own->first, !own->second.present});
    return chosen;
  }
  const std::uint64_t seed = fnv1a64(spec.name);
  std::vector<std::pair<std::uint64_t, const std::pair<const NodeName, Candidate>*>> ranked;
  for (const auto& entry : candidates_) {
    const auto& [name, node] = entry;
    if (!suits(name, node, spec)) continue;
    // A check with an action pauses during maintenance, because the action could restart a program
    // that an operator has stopped.
    const bool is_paused = spec.on_failure && node.in_maintenance;
    if (!wanted) chosen.push_back({name, !node.present || is_paused});
    if (wanted && node.present) ranked.emplace_back(mix_bits(seed ^ node.hash), &entry);
  }
  // Each round takes the best-ranked remaining node of each zone.
  std::set<std::string_view> zones;
  while (!ranked.empty() && chosen.size() < *wanted) {
    auto best = ranked.end();
    for (auto one = ranked.begin(); one != ranked.end(); ++one) {
      if ((best == ranked.end() || one->first > best->first) &&
          !zones.contains(one->second->second.zone))
        best = one;
    }
    if (best == ranked.end()) {
      zones.clear();
      continue;
    }
    zones.insert(best->second->second.zone);
    chosen.push_back({best->second->first});
    ranked.erase(best);
  }
  std::ranges::sort(chosen, {}, &Checker::node);
  return chosen;
}

}  // namespace muster::health
