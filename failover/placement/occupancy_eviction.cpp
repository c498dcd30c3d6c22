// The part of Occupancy that finds the instances which make room for a higher priority.
#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {

std::uint32_t Occupancy::priority_of(const Placement& copy) const {
  const auto found = priorities_.find(copy.workload);
  return found == priorities_.end() ? 0 : found->second;
}

// All that may go is taken away, and comes back if the instance fits even so: first what has the
// higher priority or a lease, then what is small, so that one large instance goes and not several.
std::optional<Placements> Occupancy::victims_on(const Load& load, const WorkloadSpec& spec) const {
  Load rest = load;
  Placements lower;
  for (const Placement* copy : load.copies) {
    if (copy->wanted == Wanted::Run) {
      if (priority_of(*copy) >= spec.priority || unmanaged_.contains(copy->workload)) continue;
      lower.push_back(copy);
    }
    release(rest, *copy);
  }
  if (!has_room(rest, spec)) return std::nullopt;
  const auto turn = [&](const Placement* copy) {
    const Load alone{load.node, copy->resources.cpu_millis, copy->resources.memory_bytes};
    return std::tuple(~priority_of(*copy), !copy->leased(), reserved(alone), copy->instance);
  };
  std::sort(lower.begin(), lower.end(),
            [&](const auto* a, const auto* b) { return turn(a) < turn(b); });
  Placements victims;
  for (const Placement* copy : lower) {
    hold(rest, *copy);
    if (has_room(rest, spec)) continue;
    release(rest, *copy);
    victims.push_back(copy);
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
    return failure != nullptr || link_trouble(node, spec) != nullptr ||
           std::ranges::count(excluded, node.info.name) != 0;
  };
  // The node is sick; the highest priority that ends, counted from 1; how many instances; how many
  // with a lease.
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
    std::size_t leased = 0;
    for (const Placement* copy : *victims) {
      highest = std::max(highest, std::uint64_t{priority_of(*copy)} + 1);
      leased += copy->leased() ? 1U : 0U;
    }
    const Harm harm{is_sick(*load.node), highest, victims->size(), leased, flaps(load)};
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
