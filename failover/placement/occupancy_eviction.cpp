// Finds the instances to preempt for a higher priority.
#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {

std::uint32_t Occupancy::priority_of(const Placement& placement) const {
  const auto found = priorities_.find(placement.workload);
  return found == priorities_.end() ? 0 : found->second;
}

// Removes all instances that may be preempted, then puts back each one with which the new instance
// still fits. Higher priorities and instances with a lease go back first. Small instances follow,
// so that one large instance is stopped instead of several.
std::optional<Placements> Occupancy::victims_on(const Load& load, const WorkloadSpec& spec) const {
  Load rest = load;
  Placements lower;
  for (const Placement* placement : load.placements) {
    if (placement->wanted == Wanted::Run) {
      if (priority_of(*placement) >= spec.priority || unmanaged_.contains(placement->workload))
        continue;
      lower.push_back(placement);
    }
    release(rest, *placement);
  }
  if (!has_room(rest, spec)) return std::nullopt;
  const auto turn = [&](const Placement* placement) {
    const Load alone{load.node, placement->resources.cpu_millis, placement->resources.memory_bytes};
    return std::tuple(~priority_of(*placement), !placement->leased(), reserved(alone),
                      placement->instance);
  };
  std::sort(lower.begin(), lower.end(),
            [&](const auto* a, const auto* b) { return turn(a) < turn(b); });
  Placements victims;
  for (const Placement* placement : lower) {
    hold(rest, *placement);
    if (has_room(rest, spec)) continue;
    release(rest, *placement);
    victims.push_back(placement);
  }
  std::sort(victims.begin(), victims.end(),
            [](const auto* a, const auto* b) { return a->instance < b->instance; });
  return victims;
}

std::optional<Eviction> Occupancy::eviction_for(const WorkloadSpec& spec, std::string_view only,
                                                const std::vector<NodeName>& excluded) const {
  const auto failed = with_start_failures_.find(spec.name);
  const auto is_hopeless = [&](const NodeRecord& node) {
    const StartFailure* failure =
        failed == with_start_failures_.end()
            ? nullptr
            : start_failure(*failed->second, failed->second->revision, node);
    return failure != nullptr || link_condition(node, spec) != nullptr ||
           std::ranges::count(excluded, node.info.name) != 0;
  };
  // Whether the node is unhealthy, the highest preempted priority plus 1, the number of victims,
  // the number of victims with a lease or data, and whether the node flaps. Lower is better.
  using Harm = std::tuple<bool, std::uint64_t, std::size_t, std::size_t, bool>;
  std::optional<Eviction> best;
  Harm least;
  const auto consider = [&](const Load& load) {
    const NodeInfo& node = load.node->info;
    if (!load.open || unmet_constraint(node, spec) != nullptr || why_unsuited(*load.node, spec) ||
        is_hopeless(*load.node))
      return;
    std::optional<Placements> victims = victims_on(load, spec);
    if (!victims) return;
    std::uint64_t highest = 0;
    std::size_t costly = 0;
    for (const Placement* placement : *victims) {
      highest = std::max(highest, std::uint64_t{priority_of(*placement)} + 1);
      const auto record = state_.workloads.find(placement->workload);
      const bool stays_down =
          record != state_.workloads.end() && is_replaced_at_home(record->second);
      costly += placement->leased() || stays_down ? 1U : 0U;
    }
    const Harm harm{is_unhealthy(*load.node), highest, victims->size(), costly, flaps(load)};
    if (best && least <= harm) return;
    least = harm;
    best = Eviction{node.name, std::move(*victims)};
  };
  if (!only.empty()) {
    consider(loads_.at(only));
    return best;
  }
  for (const auto& [rank, load] : open_) {
    consider(*load);
    if (best && best->victims.empty()) break;
  }
  return best;
}

}  // namespace muster::failover
