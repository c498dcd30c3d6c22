#include "failover/rollout/surge_planner.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/data_homes.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"
#include "failover/placement/preparation.h"
#include "failover/placement/trimmer.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {

void SurgePlanner::surge(const WorkloadRecord& record) {
  while (surge_once(record)) {
  }
  if (!draft_.is_stuck()) draft_.placeable(record.spec.name);
}

// Whether the revisions differ only in files that running processes reload, one instance after
// another. Old instances then count as current.
static bool takes_turns(const WorkloadRecord& record, const Revision& stable) {
  Placement old;
  old.pins = stable.pins;
  return runs_the_same(stable.spec, record.spec) &&
         fit_of(old, record.spec, record.pins) == Fit::InTurn;
}

static bool has_no_new(const Tally& tally) { return tally.healthy == 0 && tally.unproven == 0; }

static bool is_half_done(const WorkloadRollout& roll, const Placement& placement) {
  return roll.stable != 0 && placement.revision != roll.stable;
}

// Whether the new revision waits for another workload or fits nowhere. May mark the draft as stuck.
static bool is_blocked(const PlanDraft& draft, PlacementHolds& holds,
                       const WorkloadRecord& record) {
  return draft.is_unplaceable(record.spec.name) || !holds.why_not_yet(record).empty();
}

// Stops an instance that does not serve, to make room for a repair (see surge_steps.h). An instance
// of the newest revision is stopped only if the rollout is paused and at least two instances do not
// serve.
void SurgePlanner::make_room_for_repair(const WorkloadRecord& record) {
  const InstanceSets& instances = draft_.instances_of(record);
  if (!instances.stopping.empty()) return;
  Placements idle;
  for (const Placements* some : {&instances.current, &instances.old}) {
    for (const Placement* placement : *some) {
      if (placement->revision != record.roll.stable && !is_ready(*placement) &&
          !placement->active && !done(*placement))
        idle.push_back(placement);
    }
  }
  if (record.roll.pause == Pause::No || idle.size() < 2)
    std::erase_if(
        idle, [&](const Placement* placement) { return placement->revision == record.revision; });
  std::erase_if(idle, [&](const Placement* placement) {
    const Choice choice = draft_.occupancy().without({placement}, [&] {
      return draft_.occupancy().choose_for(stable().spec, {.revision = stable().number});
    });
    return choice.node.empty() || choice.last_resort;
  });
  if (!idle.empty()) draft_.stop(*first_to_stop(idle, {}), "makes room for a repair");
}

SurgeTally SurgePlanner::count(const WorkloadRecord& record) {
  const InstanceSets& instances = draft_.instances_of(record);
  const WorkloadRollout& roll = record.roll;
  SurgeTally tally{limits_.budget(), tally_of(record, instances, draft_.nodes()),
                   instances.current.size(), roll.free()};
  tally.may_add = limits_.may_add(tally.instances.fresh);
  tally.passed_over = !roll.refused_on.empty();
  tally.is_blocked =
      roll.free() && has_no_new(tally.instances) && is_blocked(draft_, holds_, record);
  tally.lost_stable = std::ranges::any_of(instances.lost, [&](const Placement* placement) {
    return placement->revision == roll.stable && !instances.replaced.contains(placement->instance);
  });
  tally.has_left_over = std::ranges::any_of(instances.old, [&](const Placement* placement) {
    return placement->revision != roll.stable && !is_ready(*placement);
  });
  tally.has_fallback = stable_.has_value();
  tally.only_files_differ = stable_ && takes_turns(record, *stable_);
  return tally;
}

bool SurgePlanner::surge_once(const WorkloadRecord& record) {
  SurgeTally tally = count(record);
  const SurgeStep wanted = wanted_step(tally);
  if (must_clear_left_over(tally)) {
    make_room_for_repair(record);
    if (record.roll.pause != Pause::No || !draft_.instances_of(record).stopping.empty())
      return false;
    tally.current = draft_.instances_of(record).current.size();
  }
  if (wanted == SurgeStep::Wait) return false;
  PlacementHolds::Held held = holds_.held_back(record, draft_.instances_of(record));
  const SurgeStep step = step_within_budget(wanted, tally, held.instances);
  if (step == wanted) return place(record, step, tally);
  crowded_ = step == SurgeStep::WaitForRoom;
  if (step == SurgeStep::WaitForHeldInstance) draft_.wait(record, std::move(held.why));
  if (step == SurgeStep::MakeRoom) make_room_for_repair(record);
  return false;
}

bool SurgePlanner::place(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally) {
  const InstanceSets& instances = draft_.instances_of(record);
  const Placement* replaces = placer_.unreplaced(record, instances);
  const bool only_repairs = step == SurgeStep::RepairWithStable;
  const bool may_repair = step != SurgeStep::PlaceNew;
  const std::string awaited = only_repairs ? "" : holds_.why_not_yet(record);
  const bool repairs_first =
      may_repair && (step != SurgeStep::PlaceNewElseRepair || !awaited.empty());
  std::string why = repairs_first ? holds_.why_not_yet(stable().spec, true) : awaited;
  if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
  if (!why.empty()) {
    draft_.wait(record, std::move(why));
    return false;
  }
  const auto new_fits = [&] {
    const PlacementRequest request = placer_.request_for(record, instances, replaces);
    return !placer_.choose(record, record.spec, request, replaces).node.empty();
  };
  if (repairs_first || (may_repair && !new_fits())) {
    // If `replaces` is done, it is a new instance that was given up. A repair does not replace it.
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;
    const Placement* lost =
        replaces != nullptr ? replaces : placer_.unreplaced(record, instances, true);
    if (repair(record, step, tally, lost != nullptr && !done(*lost) ? lost : nullptr)) return true;
  }
  if (!awaited.empty()) draft_.wait(record, awaited);
  if (only_repairs && !tally.is_promoted) make_room_for_repair(record);
  return !only_repairs && awaited.empty() && place_new(record, tally, replaces);
}

bool SurgePlanner::repair(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally,
                          const Placement* replaces) {
  Choice choice = placer_.choose(record, stable().spec,
                                 {.with_grounds = true, .revision = stable().number}, replaces);
  if (choice.node.empty() || choice.last_resort) return false;
  // A repair must not take the capacity that an old instance frees for the new revision, unless
  // an instance was lost: a new one in its place would leave no room for the repair.
  if (step != SurgeStep::RepairWithStable && !tally.lost_stable &&
      !draft_.instances_of(record).stopping.empty())
    return false;
  if (tally.is_promoted && !repairs_after_promotion(tally) && choice.node != record.roll.refused_on)
    return false;
  choice.reason +=
      "; revision " + std::to_string(record.revision) + " may have no more instances yet";
  placer_.place(record, std::move(choice), replaces, stable().number);
  return true;
}

bool SurgePlanner::place_new(const WorkloadRecord& record, const SurgeTally& tally,
                             const Placement* replaces) {
  const Placer::Step step = placer_.add_instance(record, replaces, true);
  if (step != Placer::Step::NoRoom) return step == Placer::Step::Taken;
  crowded_ = true;
  const Budget& most = tally.budget;
  const bool frees =
      most.unavailable != 0 &&
      std::ranges::any_of(draft_.instances_of(record).old,
                          [&](const auto* old) { return would_free_room(record, *old); }) &&
      (tally.instances.available + most.unavailable > most.wanted || tally.instances.unproven != 0);
  if (!frees && !preempt(draft_, holds_, record)) placer_.find_no_room(record);
  return false;
}

const Revision& SurgePlanner::stable() const {
  CHECK(stable_.has_value());
  return *stable_;
}

bool SurgePlanner::would_free_room(const WorkloadRecord& record, const Placement& old) {
  return !placer_.choose_without(record, {&old}, {.gone = record.roll.refused_on}).node.empty();
}

void SurgePlanner::retire(const WorkloadRecord& record) {
  while (const Placement* victim = next_to_retire(record)) {
    if (std::string why = why_spared(record, draft_.instances_of(record), *victim); !why.empty()) {
      return draft_.wait(record, std::move(why));
    }
    const Tally tally = tally_of(record, draft_.instances_of(record), draft_.nodes());
    const bool on_trust = tally.healthy == 0 && tally.available <= limits_.budget().wanted &&
                          !draft_.nodes().moves(*victim) && victim->revision == record.roll.stable;
    if (std::string why = on_trust ? why_kept_running(draft_, record, *victim) : ""; !why.empty())
      return draft_.wait(record, std::move(why));
    const bool replaced = record.roll.free() || draft_.nodes().moves(*victim);
    draft_.stop(*victim, replaced ? why_replaced(draft_, record, *victim)
                                  : "the rollout of revision " + std::to_string(record.revision) +
                                        " can do without it");
  }
}

// Returns a canary to stop if there are too many, as when a lost canary's node returns; else null.
const Placement* SurgePlanner::surplus_canary(const WorkloadRecord& record, const Tally& tally) {
  const InstanceSets& instances = draft_.instances_of(record);
  if (record.roll.stage != Stage::Canary || tally.fresh <= limits_.budget().canaries ||
      !instances.stopping.empty() || !stable_)
    return nullptr;
  for (auto placement = instances.current.rbegin(); placement != instances.current.rend();
       ++placement) {
    if (is_new(record, **placement) && (*placement)->rollout_health != RolloutHealth::Healthy)
      return *placement;
  }
  return nullptr;
}

OldInstance SurgePlanner::describe(const WorkloadRecord& record, const Placement& placement) {
  const InstanceSets& instances = draft_.instances_of(record);
  const WorkloadRollout& roll = record.roll;
  return {
      .is_available = is_available(record, placement),
      .is_dead = is_failing(placement) || done(placement),
      .cannot_start = cannot_start(placement.status),
      .must_move = draft_.nodes().moves(placement),
      .is_replaced = instances.replaced.contains(placement.instance),
      .frees_room = !roll.free() && crowded_ && instances.stopping.empty() &&
                    would_free_room(record, placement),
      // A paused rollback has no fallback, and is repaired with its own revision.
      .is_abandoned = is_half_done(roll, placement) &&
                      (roll.pause == Pause::No || (roll.rollback_to != 0 && is_failing(placement))),
      .is_stand_in = placement.revision == roll.stable &&
                     placement.placed_at >= record.applied_at && !done(placement),
      .on_refusing_node = placement.node == roll.refused_on};
}

const Placement* SurgePlanner::next_to_retire(const WorkloadRecord& record) {
  const InstanceSets& instances = draft_.instances_of(record);
  RetireTally tally{.budget = limits_.budget(),
                    .instances = tally_of(record, instances, draft_.nodes()),
                    .is_promoted = record.roll.free(),
                    .has_current = !instances.current.empty()};
  if (const Placement* canary = surplus_canary(record, tally.instances)) return canary;
  for (const Placement* placement : instances.old)
    tally.old_unavailable += !is_available(record, *placement);
  const auto rank = [&](const Placement* placement) {
    return std::tuple(placement->active, !is_failing(*placement), !draft_.nodes().moves(*placement),
                      !is_half_done(record.roll, *placement),
                      !instances.replaced.contains(placement->instance),
                      is_available(record, *placement), ~placement->instance);
  };
  const Placement* victim = nullptr;
  for (const Placement* placement : instances.old) {
    const OldInstance old = describe(record, *placement);
    if (!has_reason_to_end(tally, old)) continue;
    tally.is_blocked =
        !old.on_refusing_node && has_no_new(tally.instances) && is_blocked(draft_, holds_, record);
    if (retirement_of(tally, old) == Retirement::Keep) continue;
    // Its successor could start neither on its node nor anywhere else.
    if (is_ready(*placement) && is_replaced_at_home(record) &&
        !ever_fits(draft_.state().nodes.at(placement->node), record.spec) &&
        DataHomes(draft_, record).needs(placement->node))
      continue;
    if (victim == nullptr || rank(placement) < rank(victim)) victim = placement;
  }
  return victim;
}

}  // namespace muster::failover
