// Plans a workload with `on: every node`, and rolls it out node by node.
#include <algorithm>
#include <tuple>
#include <utility>

#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"
#include "failover/placement/preparation.h"
#include "failover/rollout/planner.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {

// Returns why an instance of an earlier revision stays although it is due to be replaced; empty if
// it may stop.
std::string RolloutPlanner::why_kept(const InstanceSets& all, const Placement& old) {
  const auto is_maintained = [&](const Placement& placement) {
    const NodeRecord* node = draft_.occupancy().node(placement.node);
    return node != nullptr &&
           (is_only_tainted(*node, record_.spec) ||
            (node->maintenance != Maintenance::None && ever_fits(*node, record_.spec)));
  };
  if (is_maintained(old))
    return instance_text(old) + " stays of an earlier revision: that node takes nothing new";
  if (std::string why = holds_.why_not_yet(record_); !why.empty()) return why;
  const bool last =
      all.current.empty() && std::ranges::all_of(all.old, [&](const Placement* other) {
        return other == &old || is_maintained(*other);
      });
  return last ? "" : why_spared(record_, all, old);
}

// Without an open rollout, the next old instance stops when all new instances work.
std::string RolloutPlanner::change_nodes(const InstanceSets& all) {
  bool is_settled = all.stopping.empty() && all.proven() == all.current.size();
  std::string kept;
  for (const Placement* old : all.old) {
    const bool useless = is_failing(*old) || done(*old);
    if (!is_settled && !useless) continue;
    std::string why = useless ? "" : why_kept(all, *old);
    if (why.empty()) why = why_kept_running(draft_, record_, *old);
    if (why.empty()) {
      draft_.act(*old, {Cause::NewRevision, "spec changed"});
      is_settled = false;
    } else {
      kept = std::move(why);
    }
  }
  return kept;
}

// Counts the new instances that use up the canary budget.
std::uint32_t RolloutPlanner::fresh_on_nodes(const InstanceSets& all) const {
  std::uint32_t fresh = 0;
  for (const Placement* placement : joined(all.current, all.stopping)) {
    const bool idle = placement->node == record_.roll.refused_on
                          ? placement->wanted == Wanted::Run
                          : draft_.nodes().cut_off.contains(placement->node);
    fresh += is_new(record_, *placement) &&
             (!idle || placement->rollout_health == RolloutHealth::Healthy);
  }
  return fresh;
}

// Returns how many nodes lack a healthy instance because of the rollout, and how many have or will
// get a new instance.
std::pair<std::uint32_t, std::uint32_t> RolloutPlanner::nodes_in_change(
    const InstanceSets& all) const {
  std::uint32_t down = 0;
  std::uint32_t fresh = fresh_on_nodes(all);
  std::set<NodeName> covered;
  for (const Placement* placement : all.present()) {
    covered.insert(placement->node);
    const bool is = is_new(record_, *placement);
    const bool ends = placement->wanted == Wanted::Stop;
    const bool comes = is ? !limits_.is_set_aside(*placement) : stands_in(record_, *placement);
    down += ends || (comes && !is_available(record_, *placement) &&
                     !draft_.nodes().cut_off.contains(placement->node));
    fresh += ends && !is;
  }
  for (const auto& [name, node] : draft_.state().nodes) {  // those that get one in this plan
    if (covered.contains(name) || draft_.occupancy().why_not(node, record_.spec)) continue;
    ++down;
    ++fresh;
  }
  return {down, fresh};
}

// Stopping an old instance that is not ready uses none of the unavailability budget.
std::string RolloutPlanner::roll_nodes(const InstanceSets& all) {
  const WorkloadRollout& roll = record_.roll;
  const Tally tally = tally_of(record_, all, draft_.nodes());
  auto [down, fresh] = nodes_in_change(all);
  const bool any_good = tally.available != 0 || fresh != 0;
  Placements old = all.old;
  std::ranges::stable_sort(old, {}, [&](const Placement* one) {
    return std::tuple(one->active, is_available(record_, *one), one->revision == roll.stable);
  });
  std::string kept;
  for (const Placement* placement : old) {
    const bool costs = is_available(record_, *placement);
    const bool broken =
        placement->revision != roll.stable && is_failing(*placement) && roll.rollback_to != 0;
    if (limits_.is_set_aside(*placement, any_good) && !broken) continue;
    if (!limits_.may_add(fresh) || (costs && down >= limits_.budget().unavailable)) continue;
    const auto found = draft_.state().nodes.find(placement->node);
    if (found == draft_.state().nodes.end()) {  // the instance finished before its node was removed
      draft_.act(*placement, {Cause::NewRevision, "spec changed"});
      continue;
    }
    const NodeRecord& node = found->second;
    const auto why = draft_.occupancy().without(
        {placement}, [&] { return draft_.occupancy().why_not(node, record_.spec); });
    const bool unwanted = !ever_fits(node, record_.spec) && roll.free() &&
                          (tally.healthy != 0 || roll.rollback_to != 0);
    std::string stays =
        why && !unwanted && !broken
            ? instance_text(*placement) + " goes on, for a new one could not be there: " + *why
        : costs ? why_kept(all, *placement)
                : holds_.why_not_yet(record_);
    if (!stays.empty()) {
      kept = std::move(stays);
      continue;
    }
    if (std::string unprepared = why ? "" : why_kept_running(draft_, record_, *placement);
        !unprepared.empty()) {
      kept = std::move(unprepared);  // the instance still counts against the budget
    } else {
      draft_.act(*placement, {Cause::NewRevision, "spec changed"});
    }
    down += !why;
    fresh += !why;
  }
  return kept;
}

void RolloutPlanner::stop_displaced() {
  for (const Placement* placement : Placements(draft_.placed())) {
    if (placement->wanted == Wanted::Stop ||
        !draft_.nodes().displaced.contains(placement->instance))
      continue;
    const bool last = draft_.instances().current.size() == 1;
    if (last || why_spared(record_, draft_.instances(), *placement).empty())
      draft_.act(*placement, draft_.nodes().displaced.at(placement->instance));
  }
}

// Places one instance on every eligible node. Old and new instances never run together on a node.
void RolloutPlanner::cover_nodes() {
  stop_displaced();
  InstanceSets all = draft_.instances();
  std::ranges::stable_sort(all.old, {}, &Placement::node);
  const bool rolls = record_.roll.open();
  std::string kept = rolls ? roll_nodes(all) : change_nodes(all);
  std::uint32_t fresh = rolls ? fresh_on_nodes(all) : 0;
  const bool lacks_files = stable_ && !what_is_missing(draft_.state(), record_.pins).empty();
  // Until a new instance is healthy, a node that joins gets one only within the budget.
  const bool is_proven = tally_of(record_, all, draft_.nodes()).healthy != 0;
  auto unproven = static_cast<std::uint32_t>(
      std::ranges::count_if(all.current, [&](const Placement* placement) {
        return is_new(record_, *placement) && !limits_.is_set_aside(*placement);
      }));
  std::vector<std::string> reasons;
  const std::string awaited = holds_.why_not_yet(record_);
  const bool repairs =
      stable_ && !awaited.empty() && holds_.why_not_yet(stable_->spec, true).empty();
  std::map<NodeName, InstanceSets> on;
  for (const auto kind : {&InstanceSets::current, &InstanceSets::old, &InstanceSets::stopping}) {
    for (const Placement* placement : all.*kind) (on[placement->node].*kind).push_back(placement);
  }
  for (const auto& [node, entry] : draft_.state().nodes) {
    if (entry.state != NodeState::Alive) continue;
    InstanceSets& here = on[node];
    for (; here.current.size() > 1; here.current.pop_back()) {
      draft_.act(*here.current.back(), {Cause::Surplus, "one instance a node"});
    }
    if (!here.current.empty() || !here.stopping.empty()) continue;
    if (!here.old.empty()) {  // the old instance must stop first
      draft_.watch();
      continue;
    }
    const bool may_add =
        limits_.may_add(fresh) && (is_proven || unproven < limits_.budget().unavailable);
    const bool back =
        stable_ && (lacks_files || repairs || node == record_.roll.refused_on || !may_add);
    const std::optional<std::string> why =
        draft_.occupancy().why_not(entry, back ? stable_->spec : record_.spec);
    if (!awaited.empty() && !repairs && ever_fits(entry, record_.spec)) {
      draft_.wait(awaited);
    } else if (!why) {
      draft_.decide(PlaceInstance{record_.spec.name, back ? stable_->number : record_.revision,
                                  node, 0, "one instance on every node"});
      fresh += !back;
      unproven += !back;
    } else if (back || !preempt(draft_, holds_, record_, node)) {
      reasons.push_back(node + ": " + *why);
      if (ever_fits(entry, record_.spec)) draft_.wait(reasons.back());
    }
  }
  if (!kept.empty()) draft_.watch();
  draft_.waits(std::move(kept));
  const auto runs = [](const Placement* one) { return !one->lost && one->wanted == Wanted::Run; };
  if (!reasons.empty() && awaited.empty() && std::ranges::none_of(draft_.placed(), runs))
    return draft_.unplaceable(std::move(reasons));
  draft_.placeable();
}

}  // namespace muster::failover
