#include "failover/rollout/every_node_planner.h"

#include <algorithm>
#include <utility>

#include "failover/placement/feasibility.h"
#include "failover/placement/preparation.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

Placements by_node(Placements copies) {
  std::stable_sort(copies.begin(), copies.end(),
                   [](const auto* a, const auto* b) { return a->node < b->node; });
  return copies;
}

}  // namespace

// Why an instance of an earlier revision goes on although its turn has come; empty: it does not.
std::string EveryNodePlanner::why_kept(const WorkloadRecord& record, const Copies& all,
                                       const Placement& old) {
  const auto is_maintained = [&](const Placement& copy) {
    const auto node = draft_.state().nodes.find(copy.node);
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

// Without a Roll: the next old instance ends when every new one works.
std::string EveryNodePlanner::change_nodes(const WorkloadRecord& record, const Copies& all) {
  bool calm = all.stopping.empty() && all.proven() == all.current.size();
  std::string kept;
  for (const Placement* old : by_node(all.old)) {
    const bool useless = going_nowhere(*old) || done(*old);
    if (!calm && !useless) continue;
    std::string why = useless ? "" : why_kept(record, all, *old);
    if (why.empty()) why = why_not_broken(draft_, record, *old);
    if (why.empty()) {
      draft_.stop(*old, "spec changed");
      calm = false;
    } else {
      kept = std::move(why);
    }
  }
  return kept;
}

// Those that count against the canaries.
std::uint32_t EveryNodePlanner::fresh_on_nodes(const WorkloadRecord& record,
                                               const Copies& all) const {
  std::uint32_t fresh = 0;
  for (const Placements* some : {&all.current, &all.stopping}) {
    for (const Placement* copy : *some) {
      const bool idle = copy->node == record.roll.refused_on
                            ? some == &all.current
                            : draft_.nodes().cut_off.contains(copy->node);
      fresh += is_new(record, *copy) && (!idle || copy->proof == Proof::Healthy);
    }
  }
  return fresh;
}

// How many nodes are without a healthy instance for the rollout's sake, and how many have or get a
// new one.
std::pair<std::uint32_t, std::uint32_t> EveryNodePlanner::nodes_in_change(
    const WorkloadRecord& record, const Copies& all) const {
  std::uint32_t down = 0;
  std::uint32_t fresh = fresh_on_nodes(record, all);
  std::set<NodeName> covered;
  for (const Placements* some : {&all.current, &all.old, &all.stopping}) {
    for (const Placement* copy : *some) {
      covered.insert(copy->node);
      const bool is = is_new(record, *copy);
      const bool ends = some == &all.stopping;
      const bool comes = is ? !limits_.is_set_aside(*copy) : stands_in(record, *copy);
      down += ends || (comes && !is_available(record, *copy) &&
                       !draft_.nodes().cut_off.contains(copy->node));
      fresh += ends && !is;
    }
  }
  for (const auto& [name, node] :
       draft_.state().nodes) {  // those that get an instance in this plan
    if (covered.contains(name) || draft_.occupancy().why_not(node, record.spec)) continue;
    ++down;
    ++fresh;
  }
  return {down, fresh};
}

// An old instance that is not ready costs nothing of the budget.
std::string EveryNodePlanner::roll_nodes(const WorkloadRecord& record, const Copies& all) {
  const Roll& roll = record.roll;
  const Tally tally = tally_of(record, all, draft_.nodes());
  auto [down, fresh] = nodes_in_change(record, all);
  const bool any_good = tally.available != 0 || fresh != 0;
  Placements old = by_node(all.old);
  std::stable_partition(old.begin(), old.end(),
                        [&](const auto* copy) { return copy->revision != roll.stable; });
  std::stable_partition(old.begin(), old.end(),
                        [&](const auto* copy) { return !is_available(record, *copy); });
  std::stable_partition(old.begin(), old.end(), [](const auto* copy) { return !copy->active; });
  std::string kept;
  for (const Placement* copy : old) {
    const bool costs = is_available(record, *copy);
    const bool broken = copy->revision != roll.stable && going_nowhere(*copy) && roll.like != 0;
    if (limits_.is_set_aside(*copy, any_good) && !broken) continue;
    if (!limits_.may_add(fresh) || (costs && down >= limits_.budget().unavailable)) continue;
    const auto found = draft_.state().nodes.find(copy->node);
    if (found == draft_.state().nodes.end()) {  // it had ended before its node was removed
      draft_.stop(*copy, "spec changed");
      continue;
    }
    const NodeRecord& node = found->second;
    const auto why = draft_.occupancy().without(
        {copy}, [&] { return draft_.occupancy().why_not(node, record.spec); });
    const bool unwanted =
        !ever_fits(node, record.spec) && roll.free() && (tally.healthy != 0 || roll.like != 0);
    std::string stays =
        why && !unwanted && !broken
            ? instance_text(*copy) + " goes on, for a new one could not be there: " + *why
        : costs ? why_kept(record, all, *copy)
                : holds_.why_not_yet(record);
    if (!stays.empty()) {
      kept = std::move(stays);
      continue;
    }
    if (std::string unprepared = why ? "" : why_not_broken(draft_, record, *copy);
        !unprepared.empty()) {
      kept = std::move(unprepared);  // its turn has come all the same
    } else {
      draft_.stop(*copy, "spec changed");
    }
    down += !why;
    fresh += !why;
  }
  return kept;
}

void EveryNodePlanner::stop_ousted(const WorkloadRecord& record) {
  for (const Placement* copy : Placements(draft_.occupancy().copies_of(record.spec.name))) {
    if (copy->wanted == Wanted::Stop || !draft_.nodes().ousted.contains(copy->instance)) continue;
    const bool last = draft_.copies_of(record).current.size() == 1;
    if (last || why_spared(record, draft_.copies_of(record), *copy).empty())
      draft_.stop(*copy, draft_.nodes().ousted.at(copy->instance));
  }
}

// One instance on every node that may have one. Old and new never run side by side on a node.
void EveryNodePlanner::cover_nodes(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  stop_ousted(record);
  const Copies all = draft_.copies_of(record);
  const bool rolls = record.roll.open();
  std::string kept = rolls ? roll_nodes(record, all) : change_nodes(record, all);
  std::uint32_t fresh = rolls ? fresh_on_nodes(record, all) : 0;
  const std::optional<Revision> stable = limits_.fallback();
  const bool lacks_files = stable && !what_is_missing(draft_.state(), record.pins).empty();
  // Until a new instance has proven itself, a node that comes gets one only within the budget.
  const bool is_proven = tally_of(record, all, draft_.nodes()).healthy != 0;
  auto on_trial =
      static_cast<std::uint32_t>(std::ranges::count_if(all.current, [&](const Placement* copy) {
        return is_new(record, *copy) && !limits_.is_set_aside(*copy);
      }));
  std::vector<std::string> reasons;
  const std::string awaited = holds_.why_not_yet(record);
  std::map<NodeName, Copies> on;
  for (const auto kind : {&Copies::current, &Copies::old, &Copies::stopping}) {
    for (const Placement* copy : all.*kind) (on[copy->node].*kind).push_back(copy);
  }
  for (const auto& [node, entry] : draft_.state().nodes) {
    if (entry.state != NodeState::Alive) continue;
    Copies& here = on[node];
    for (; here.current.size() > 1; here.current.pop_back()) {
      draft_.stop(*here.current.back(), "one instance a node");
    }
    if (!here.current.empty() || !here.stopping.empty()) continue;
    if (!here.old.empty()) {  // its end frees the place
      draft_.watch(record);
      continue;
    }
    const bool may_add =
        limits_.may_add(fresh) && (is_proven || on_trial < limits_.budget().unavailable);
    const bool back = stable && (lacks_files || node == record.roll.refused_on || !may_add);
    const std::optional<std::string> why =
        draft_.occupancy().why_not(entry, back ? stable->spec : record.spec);
    if (!awaited.empty() && ever_fits(entry, record.spec)) {
      draft_.wait(record, awaited);
    } else if (!why) {
      draft_.decide(PlaceInstance{name, back ? stable->number : record.revision, node, 0,
                                  "one instance on every node"});
      fresh += !back;
      on_trial += !back;
    } else if (back || !placer_.preempt(record, node)) {
      reasons.push_back(node + ": " + *why);
      if (ever_fits(entry, record.spec)) draft_.wait(record, reasons.back());
    }
  }
  if (!kept.empty()) {
    draft_.watch(record);
    draft_.wait(record, std::move(kept));
  }
  const Placements& placed = draft_.occupancy().copies_of(name);
  const bool nowhere = !reasons.empty() && awaited.empty() &&
                       std::none_of(placed.begin(), placed.end(), [](const Placement* copy) {
                         return !copy->lost && copy->wanted == Wanted::Run;
                       });
  if (nowhere) return draft_.unplaceable(record, std::move(reasons));
  draft_.placeable(name);
}

}  // namespace muster::failover
