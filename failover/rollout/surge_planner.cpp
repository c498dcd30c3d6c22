#include "failover/rollout/surge_planner.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/model/fitness.h"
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

// Only files differ, which running processes take in turn: old instances count as current ones.
static bool takes_turns(const WorkloadRecord& record, const Revision& stable) {
  Placement old;
  old.pins = stable.pins;
  return runs_the_same(stable.spec, record.spec) &&
         fit_of(old, record.spec, record.pins) == Fit::InTurn;
}

static bool has_no_new(const Tally& tally) { return tally.healthy == 0 && tally.unproven == 0; }

static bool is_half_done(const Roll& roll, const Placement& copy) {
  return roll.stable != 0 && copy.revision != roll.stable;
}

// The new revision waits for another workload, or fits nowhere. Asking may mark the draft as stuck.
static bool is_blocked(const PlanDraft& draft, PlacementHolds& holds,
                       const WorkloadRecord& record) {
  return draft.is_unplaceable(record.spec.name) || !holds.why_not_yet(record).empty();
}

// An instance that has never served gives its room to a repair. The newest revision keeps one.
void SurgePlanner::make_room_for_repair(const WorkloadRecord& record) {
  const Copies& copies = draft_.copies_of(record);
  if (!copies.stopping.empty()) return;
  Placements idle;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      if (copy->revision != record.roll.stable && !works(*copy) && !copy->active && !done(*copy))
        idle.push_back(copy);
    }
  }
  if (record.roll.pause == Pause::No || idle.size() < 2)
    std::erase_if(idle, [&](const Placement* copy) { return copy->revision == record.revision; });
  std::erase_if(idle, [&](const Placement* copy) {
    const Choice choice = draft_.occupancy().without({copy}, [&] {
      return draft_.occupancy().choose_for(stable().spec, {.revision = stable().number});
    });
    return choice.node.empty() || choice.last_resort;
  });
  if (!idle.empty()) draft_.stop(*given_up_first(idle, {}), "makes room for a repair");
}

SurgeTally SurgePlanner::count(const WorkloadRecord& record) {
  const Copies& copies = draft_.copies_of(record);
  const Roll& roll = record.roll;
  SurgeTally tally{limits_.budget(), tally_of(record, copies, draft_.nodes()),
                   copies.current.size(), roll.free()};
  tally.may_add = limits_.may_add(tally.instances.fresh);
  tally.passed_over = !roll.refused_on.empty();
  tally.is_blocked =
      roll.free() && has_no_new(tally.instances) && is_blocked(draft_, holds_, record);
  tally.lost_stable = std::ranges::any_of(copies.lost, [&](const Placement* copy) {
    return copy->revision == roll.stable && !copies.replaced.contains(copy->instance);
  });
  tally.has_left_over = std::ranges::any_of(copies.old, [&](const Placement* copy) {
    return copy->revision != roll.stable && !works(*copy);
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
    if (record.roll.pause != Pause::No || !draft_.copies_of(record).stopping.empty()) return false;
    tally.current = draft_.copies_of(record).current.size();
  }
  if (wanted == SurgeStep::Wait) return false;
  PlacementHolds::Held held = holds_.held_back(record, draft_.copies_of(record));
  const SurgeStep step = step_within_budget(wanted, tally, held.copies);
  if (step == wanted) return place(record, step, tally);
  crowded_ = step == SurgeStep::WaitForRoom;
  if (step == SurgeStep::WaitForHeldInstance) draft_.wait(record, std::move(held.why));
  if (step == SurgeStep::MakeRoom) make_room_for_repair(record);
  return false;
}

bool SurgePlanner::place(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally) {
  const Copies& copies = draft_.copies_of(record);
  const Placement* replaces = placer_.unreplaced(record, copies);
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
    const PlacementRequest request = placer_.request_for(record, copies, replaces);
    return !draft_.occupancy().choose_for(record.spec, request).node.empty();
  };
  if (repairs_first || (may_repair && !new_fits())) {
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;  // a new one that was given up
    const Placement* lost =
        replaces != nullptr ? replaces : placer_.unreplaced(record, copies, true);
    if (repair(record, step, tally, lost != nullptr && !done(*lost) ? lost : nullptr)) return true;
  }
  if (!awaited.empty()) draft_.wait(record, awaited);
  if (only_repairs && !tally.is_promoted) make_room_for_repair(record);
  return !only_repairs && awaited.empty() && place_new(record, tally, replaces);
}

bool SurgePlanner::repair(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally,
                          const Placement* replaces) {
  Choice choice =
      placer_.choose(stable().spec, {.with_grounds = true, .revision = stable().number}, replaces);
  if (choice.node.empty() || choice.last_resort) return false;
  // The room that an old instance is leaving, or has just left, is for the new one.
  if (step != SurgeStep::RepairWithStable && !draft_.copies_of(record).stopping.empty())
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
  const Placer::Step step = placer_.add_copy(record, replaces, true);
  if (step != Placer::Step::NoRoom) return step == Placer::Step::Taken;
  crowded_ = true;
  const Budget& most = tally.budget;
  const bool frees =
      most.unavailable != 0 &&
      std::ranges::any_of(draft_.copies_of(record).old,
                          [&](const auto* old) { return would_free_room(record, *old); }) &&
      (tally.instances.available + most.unavailable > most.wanted || tally.instances.unproven != 0);
  if (!frees && !placer_.preempt(record)) placer_.find_no_room(record);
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
    if (std::string why = why_spared(record, draft_.copies_of(record), *victim); !why.empty()) {
      return draft_.wait(record, std::move(why));
    }
    const Tally tally = tally_of(record, draft_.copies_of(record), draft_.nodes());
    const bool on_trust = tally.healthy == 0 && tally.available <= limits_.budget().wanted &&
                          !draft_.nodes().moves(*victim) && victim->revision == record.roll.stable;
    if (std::string why = on_trust ? why_not_broken(draft_, record, *victim) : ""; !why.empty())
      return draft_.wait(record, std::move(why));
    const bool replaced = record.roll.free() || draft_.nodes().moves(*victim);
    draft_.stop(*victim, replaced ? why_it_goes(draft_, record, *victim)
                                  : "the rollout of revision " + std::to_string(record.revision) +
                                        " can do without it");
  }
}

// A canary is back with its node.
const Placement* SurgePlanner::surplus_canary(const WorkloadRecord& record, const Tally& tally) {
  const Copies& copies = draft_.copies_of(record);
  if (record.roll.stage != Stage::Canary || tally.fresh <= limits_.budget().canaries ||
      !copies.stopping.empty() || !stable_)
    return nullptr;
  for (auto copy = copies.current.rbegin(); copy != copies.current.rend(); ++copy) {
    if (is_new(record, **copy) && (*copy)->proof != Proof::Healthy) return *copy;
  }
  return nullptr;
}

OldInstance SurgePlanner::describe(const WorkloadRecord& record, const Placement& copy) {
  const Copies& copies = draft_.copies_of(record);
  const Roll& roll = record.roll;
  return {.is_available = is_available(record, copy),
          .is_dead = going_nowhere(copy) || done(copy),
          .cannot_start = cannot_start(copy.status),
          .must_move = draft_.nodes().moves(copy),
          .is_replaced = copies.replaced.contains(copy.instance),
          .frees_room =
              !roll.free() && crowded_ && copies.stopping.empty() && would_free_room(record, copy),
          // A paused rollback has nothing to fall back on, and is repaired with its own revision.
          .is_abandoned = is_half_done(roll, copy) &&
                          (roll.pause == Pause::No || (roll.like != 0 && going_nowhere(copy))),
          .is_stand_in =
              copy.revision == roll.stable && copy.placed_at >= record.applied_at && !done(copy),
          .on_refusing_node = copy.node == roll.refused_on};
}

const Placement* SurgePlanner::next_to_retire(const WorkloadRecord& record) {
  const Copies& copies = draft_.copies_of(record);
  RetireTally tally{.budget = limits_.budget(),
                    .instances = tally_of(record, copies, draft_.nodes()),
                    .is_promoted = record.roll.free(),
                    .has_current = !copies.current.empty()};
  if (const Placement* canary = surplus_canary(record, tally.instances)) return canary;
  for (const Placement* copy : copies.old) tally.old_unavailable += !is_available(record, *copy);
  const auto rank = [&](const Placement* copy) {
    return std::tuple(copy->active, !going_nowhere(*copy), !draft_.nodes().moves(*copy),
                      !is_half_done(record.roll, *copy), !copies.replaced.contains(copy->instance),
                      is_available(record, *copy), ~copy->instance);
  };
  const Placement* victim = nullptr;
  for (const Placement* copy : copies.old) {
    const OldInstance old = describe(record, *copy);
    if (!has_reason_to_end(tally, old)) continue;
    tally.is_blocked =
        !old.on_refusing_node && has_no_new(tally.instances) && is_blocked(draft_, holds_, record);
    if (retirement_of(tally, old) == Retirement::Keep) continue;
    if (victim == nullptr || rank(copy) < rank(victim)) victim = copy;
  }
  return victim;
}

}  // namespace muster::failover
