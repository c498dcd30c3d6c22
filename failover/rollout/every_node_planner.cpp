#include "failover/rollout/every_node_planner.h"

#include <algorithm>
#include <utility>

#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"
#include "failover/placement/preparation.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

Placements by_node(Placements instances) {
  std::stable_sort(instances.begin(), instances.end(),
                   [](const auto* a, const auto* b) { return a->node < b->node; });
  return instances;
}

}  // namespace

// Returns why an instance of an earlier revision stays although it is due to be replaced; empty if
// it may stop.
std::string EveryNodePlanner::why_kept(const WorkloadRecord& record, const InstanceSets& all,
                                       const Placement& old) {
  const auto is_maintained = [&](const Placement& placement) {
    const auto node = draft_.state().nodes.find(placement.node);
    if (node == draft_.state().nodes.end()) return false;
    return is_only_tainted(node->second, record.spec) ||
           (node->second.maintenance != Maintenance::None && ever_fits(node->second, record.spec));
  };
  if (is_maintained(old)) {
    return instance_text(old) + " stays of an earlier revision: that node takes nothing new";
  }
  if (std::string why = holds_.why_not_yet(record); !why.empty()) return why;
  const bool last = all.current.empty() &&
                    std::all_of(all.old.begin(), all.old.end(), [&](const Placement* other) {
                      return other == &old || is_maintained(*other);
                    });
  return last ? "" : why_spared(record, all, old);
}

// Without an open rollout, the next old instance stops when all new instances work.
std::string EveryNodePlanner::change_nodes(const WorkloadRecord& record, const InstanceSets& all) {
  bool is_settled = all.stopping.empty() && all.proven() == all.current.size();
  std::string kept;
  for (const Placement* old : by_node(all.old)) {
    const bool useless = is_failing(*old) || done(*old);
    if (!is_settled && !useless) continue;
    std::string why = useless ? "" : why_kept(record, all, *old);
    if (why.empty()) why = why_kept_running(draft_, record, *old);
    if (why.empty()) {
      draft_.stop(*old, "spec changed");
      is_settled = false;
    } else {
      kept = std::move(why);
    }
  }
  return kept;
}

// Counts the new instances that use up the canary budget.
std::uint32_t EveryNodePlanner::fresh_on_nodes(const WorkloadRecord& record,
                                               const InstanceSets& all) const {
  std::uint32_t fresh = 0;
  for (const Placements* some : {&all.current, &all.stopping}) {
    for (const Placement* placement : *some) {
      const bool idle = placement->node == record.roll.refused_on
                            ? some == &all.current
                            : draft_.nodes().cut_off.contains(placement->node);
      fresh += is_new(record, *placement) &&
               (!idle || placement->rollout_health == RolloutHealth::Healthy);
    }
  }
  return fresh;
}

// Returns how many nodes lack a healthy instance because of the rollout, and how many have or will
// get a new instance.
std::pair<std::uint32_t, std::uint32_t> EveryNodePlanner::nodes_in_change(
    const WorkloadRecord& record, const InstanceSets& all) const {
  std::uint32_t down = 0;
  std::uint32_t fresh = fresh_on_nodes(record, all);
  std::set<NodeName> covered;
  for (const Placements* some : {&all.current, &all.old, &all.stopping}) {
    for (const Placement* placement : *some) {
      covered.insert(placement->node);
      const bool is = is_new(record, *placement);
      const bool ends = some == &all.stopping;
      const bool comes = is ? !limits_.is_set_aside(*placement) : stands_in(record, *placement);
      down += ends || (comes && !is_available(record, *placement) &&
                       !draft_.nodes().cut_off.contains(placement->node));
      fresh += ends && !is;
    }
  }
  for (const auto& [name, node] :
       draft_.state().nodes) {  // Count the nodes that get an instance in this plan.
    if (covered.contains(name) || draft_.occupancy().why_not(node, record.spec)) continue;
    ++down;
    ++fresh;
  }
  return {down, fresh};
}

// Stopping an old instance that is not ready uses none of the unavailability budget.
std::string EveryNodePlanner::roll_nodes(const WorkloadRecord& record, const InstanceSets& all) {
  const WorkloadRollout& roll = record.roll;
  const Tally tally = tally_of(record, all, draft_.nodes());
  auto [down, fresh] = nodes_in_change(record, all);
  const bool any_good = tally.available != 0 || fresh != 0;
  Placements old = by_node(all.old);
  std::stable_partition(old.begin(), old.end(),
                        [&](const auto* placement) { return placement->revision != roll.stable; });
  std::stable_partition(old.begin(), old.end(),
                        [&](const auto* placement) { return !is_available(record, *placement); });
  std::stable_partition(old.begin(), old.end(),
                        [](const auto* placement) { return !placement->active; });
  std::string kept;
  for (const Placement* placement : old) {
    const bool costs = is_available(record, *placement);
    const bool broken =
        placement->revision != roll.stable && is_failing(*placement) && roll.rollback_to != 0;
    if (limits_.is_set_aside(*placement, any_good) && !broken) continue;
    if (!limits_.may_add(fresh) || (costs && down >= limits_.budget().unavailable)) continue;
    const auto found = draft_.state().nodes.find(placement->node);
    if (found == draft_.state().nodes.end()) {  // the instance finished before its node was removed
      draft_.stop(*placement, "spec changed");
      continue;
    }
    const NodeRecord& node = found->second;
    const auto why = draft_.occupancy().without(
        {placement}, [&] { return draft_.occupancy().why_not(node, record.spec); });
    const bool unwanted = !ever_fits(node, record.spec) && roll.free() &&
                          (tally.healthy != 0 || roll.rollback_to != 0);
    std::string stays =
        why && !unwanted && !broken
            ? instance_text(*placement) + " goes on, for a new one could not be there: " + *why
        : costs ? why_kept(record, all, *placement)
                : holds_.why_not_yet(record);
    if (!stays.empty()) {
      kept = std::move(stays);
      continue;
    }
    if (std::string unprepared = why ? "" : why_kept_running(draft_, record, *placement);
        !unprepared.empty()) {
      kept = std::move(unprepared);  // the instance still counts against the budget
    } else {
      draft_.stop(*placement, "spec changed");
    }
    down += !why;
    fresh += !why;
  }
  return kept;
}

void EveryNodePlanner::stop_displaced(const WorkloadRecord& record) {
  for (const Placement* placement : Placements(draft_.occupancy().instances_of(record.spec.name))) {
    if (placement->wanted == Wanted::Stop ||
        !draft_.nodes().displaced.contains(placement->instance))
      continue;
    const bool last = draft_.instances_of(record).current.size() == 1;
    if (last || why_spared(record, draft_.instances_of(record), *placement).empty())
      draft_.stop(*placement, draft_.nodes().displaced.at(placement->instance));
  }
}

// Places one instance on every eligible node. Old and new instances never run together on a node.
void EveryNodePlanner::cover_nodes(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  stop_displaced(record);
  const InstanceSets all = draft_.instances_of(record);
  const bool rolls = record.roll.open();
  std::string kept = rolls ? roll_nodes(record, all) : change_nodes(record, all);
  std::uint32_t fresh = rolls ? fresh_on_nodes(record, all) : 0;
  const std::optional<Revision> stable = limits_.fallback();
  const bool lacks_files = stable && !what_is_missing(draft_.state(), record.pins).empty();
  // Until a new instance is healthy, a node that joins gets one only within the budget.
  const bool is_proven = tally_of(record, all, draft_.nodes()).healthy != 0;
  auto unproven = static_cast<std::uint32_t>(
      std::ranges::count_if(all.current, [&](const Placement* placement) {
        return is_new(record, *placement) && !limits_.is_set_aside(*placement);
      }));
  std::vector<std::string> reasons;
  const std::string awaited = holds_.why_not_yet(record);
  const bool repairs = stable && !awaited.empty() && holds_.why_not_yet(stable->spec, true).empty();
  std::map<NodeName, InstanceSets> on;
  for (const auto kind : {&InstanceSets::current, &InstanceSets::old, &InstanceSets::stopping}) {
    for (const Placement* placement : all.*kind) (on[placement->node].*kind).push_back(placement);
  }
  for (const auto& [node, entry] : draft_.state().nodes) {
    if (entry.state != NodeState::Alive) continue;
    InstanceSets& here = on[node];
    for (; here.current.size() > 1; here.current.pop_back()) {
      draft_.stop(*here.current.back(), "one instance a node");
    }
    if (!here.current.empty() || !here.stopping.empty()) continue;
    if (!here.old.empty()) {  // the old instance must stop first
      draft_.watch(record);
      continue;
    }
    const bool may_add =
        limits_.may_add(fresh) && (is_proven || unproven < limits_.budget().unavailable);
    const bool back =
        stable && (lacks_files || repairs || node == record.roll.refused_on || !may_add);
    const std::optional<std::string> why =
        draft_.occupancy().why_not(entry, back ? stable->spec : record.spec);
    if (!awaited.empty() && !repairs && ever_fits(entry, record.spec)) {
      draft_.wait(record, awaited);
    } else if (!why) {
      draft_.decide(PlaceInstance{name, back ? stable->number : record.revision, node, 0,
                                  "one instance on every node"});
      fresh += !back;
      unproven += !back;
    } else if (back || !preempt(draft_, holds_, record, node)) {
      reasons.push_back(node + ": " + *why);
      if (ever_fits(entry, record.spec)) draft_.wait(record, reasons.back());
    }
  }
  if (!kept.empty()) {
    draft_.watch(record);
    draft_.wait(record, std::move(kept));
  }
  const Placements& placed = draft_.occupancy().instances_of(name);
  const bool nowhere = !reasons.empty() && awaited.empty() &&
                       std::none_of(placed.begin(), placed.end(), [](const Placement* placement) {
                         return !placement->lost && placement->wanted == Wanted::Run;
                       });
  if (nowhere) return draft_.unplaceable(record, std::move(reasons));
  draft_.placeable(name);
}

}  // namespace muster::failover
