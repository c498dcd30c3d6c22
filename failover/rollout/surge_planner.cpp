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

// The new revision waits for another workload, or fits nowhere.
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
  const std::optional<Revision> stable = limits_.fallback();
  CHECK(stable.has_value());
  std::erase_if(idle, [&](const Placement* copy) {
    const Choice choice = draft_.occupancy().without({copy}, [&] {
      return draft_.occupancy().choose_for(stable->spec, {.revision = stable->number});
    });
    return choice.node.empty() || choice.last_resort;
  });
  if (!idle.empty()) draft_.stop(*given_up_first(idle, {}), "makes room for a repair");
}

bool SurgePlanner::surge_once(const WorkloadRecord& record) {
  const Budget most = limits_.budget();
  const Copies& copies = draft_.copies_of(record);
  const Tally tally = tally_of(record, copies, draft_.nodes());
  const Roll& roll = record.roll;
  // After promotion only the node that was passed over gets the stable revision back. But until a
  // new instance has proven itself, the new revision gets no more than the rollout's budget.
  const auto is_unrepaired = [&](const Placement* copy) {
    return copy->revision == roll.stable && !copies.replaced.contains(copy->instance);
  };
  const bool repairs = roll.free() && tally.healthy == 0 &&
                       (tally.unproven == 0 ? is_blocked(draft_, holds_, record)
                                            : tally.unproven >= most.surge + most.unavailable ||
                                                  std::ranges::any_of(copies.lost, is_unrepaired));
  const std::optional<Revision> stable =
      roll.free() && roll.refused_on.empty() && !repairs ? std::nullopt : limits_.fallback();
  // An instance that has shown nothing yet stands for none that is lost.
  const bool missing = tally.staying - (stable ? tally.unproven : 0) < most.wanted;
  const bool full = copies.current.size() >= most.wanted;
  const bool anew = !full && (limits_.may_add(tally.fresh) || (missing && !stable));
  const auto is_left_over = [&](const Placement* copy) {
    return copy->revision != roll.stable && !works(*copy);
  };
  if (!missing && stable && tally.available < most.wanted &&
      std::ranges::any_of(copies.old, is_left_over)) {
    make_room_for_repair(record);
    if (roll.pause != Pause::No || !draft_.copies_of(record).stopping.empty()) return false;
  }
  if (!anew && !(missing && stable)) return false;
  if (full && takes_turns(record, *stable)) return false;
  PlacementHolds::Held held = holds_.held_back(record, copies);
  if (tally.all + held.copies >= most.wanted + most.surge ||
      (anew && copies.current.size() + held.copies >= most.wanted) ||
      (!anew && tally.staying - tally.unproven + held.copies >= most.wanted)) {
    crowded_ = anew && held.copies == 0;
    if (held.copies != 0) draft_.wait(record, std::move(held.why));
    if (held.copies == 0 && !anew) make_room_for_repair(record);
    return false;
  }
  const Placement* replaces = placer_.unreplaced(record, copies);
  const bool awaits = anew && !holds_.why_not_yet(record).empty();
  const bool falls_back = stable && missing && (!anew || awaits || repairs);
  std::string why =
      falls_back ? holds_.why_not_yet(stable->spec, true) : holds_.why_not_yet(record);
  if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
  if (!why.empty()) {
    draft_.wait(record, std::move(why));
    return false;
  }
  const PlacementRequest request = placer_.request_for(record, copies, replaces);
  if (stable && missing &&
      (falls_back || draft_.occupancy().choose_for(record.spec, request).node.empty())) {
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;  // a new one that was given up
    Choice choice =
        placer_.choose(stable->spec, {.with_grounds = true, .revision = stable->number}, replaces);
    // The room that an old instance is leaving, or has just left, is for the new one.
    if (!choice.node.empty() && !choice.last_resort && (!anew || copies.stopping.empty()) &&
        (!roll.free() || repairs || choice.node == roll.refused_on)) {
      choice.reason +=
          "; revision " + std::to_string(record.revision) + " may have no more instances yet";
      placer_.place(record, std::move(choice), replaces, stable->number);
      return true;
    }
  }
  if (awaits) draft_.wait(record, holds_.why_not_yet(record));
  if (!anew && !roll.free()) make_room_for_repair(record);
  if (!anew || awaits) return false;
  const Placer::Step step = placer_.add_copy(record, replaces, true);
  if (step != Placer::Step::NoRoom) return step == Placer::Step::Taken;
  crowded_ = true;
  const bool frees = most.unavailable != 0 &&
                     std::any_of(copies.old.begin(), copies.old.end(),
                                 [&](const auto* old) { return would_free_room(record, *old); }) &&
                     (tally.available + most.unavailable > most.wanted || tally.unproven != 0);
  if (!frees && !placer_.preempt(record)) placer_.find_no_room(record);
  return false;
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

// Until the new revision is promoted, an instance of the stable one ends only for a canary's room.
const Placement* SurgePlanner::next_to_retire(const WorkloadRecord& record) {
  const Budget most = limits_.budget();
  const Copies& copies = draft_.copies_of(record);
  const Tally tally = tally_of(record, copies, draft_.nodes());
  const Roll& roll = record.roll;
  if (roll.stage == Stage::Canary && tally.fresh > most.canaries && copies.stopping.empty() &&
      limits_.fallback().has_value()) {
    // A canary is back with its node.
    for (auto copy = copies.current.rbegin(); copy != copies.current.rend(); ++copy) {
      if (is_new(record, **copy) && (*copy)->proof != Proof::Healthy) return *copy;
    }
  }
  const auto half_done = [&](const Placement* copy) {
    return roll.stable != 0 && copy->revision != roll.stable;
  };
  const auto rank = [&](const Placement* copy) {
    return std::tuple(copy->active, !going_nowhere(*copy), !draft_.nodes().moves(*copy),
                      !half_done(copy), !copies.replaced.contains(copy->instance),
                      is_available(record, *copy), ~copy->instance);
  };
  const bool surplus = tally.staying > most.wanted + most.surge ||
                       tally.staying - tally.healthy - tally.unproven > most.wanted;
  const auto unready = static_cast<std::uint32_t>(
      std::count_if(copies.old.begin(), copies.old.end(),
                    [&](const auto* copy) { return !is_available(record, *copy); }));
  const Placement* victim = nullptr;
  for (const Placement* copy : copies.old) {
    const bool for_room =
        roll.free() || (crowded_ && copies.stopping.empty() && would_free_room(record, *copy));
    // A paused rollback has nothing to fall back on, and is repaired with its own revision.
    const bool dropped =
        half_done(copy) && (roll.pause == Pause::No || (roll.like != 0 && going_nowhere(*copy)));
    if (!for_room && !surplus && !dropped && !draft_.nodes().moves(*copy)) continue;
    const bool frees = for_room && copy->node != roll.refused_on;
    const std::uint32_t least = most.wanted - (frees ? most.unavailable : 0);
    // One that this rollout has placed as a stand-in would be placed again at once.
    const bool own =
        copy->revision == roll.stable && copy->placed_at >= record.applied_at && !done(*copy);
    const bool needed =
        copy->node == roll.refused_on
            ? tally.staying - tally.unproven <= most.wanted
            : tally.healthy == 0 && (tally.unproven != 0 || is_blocked(draft_, holds_, record));
    if (own && needed && roll.free() && !draft_.nodes().moves(*copy)) continue;
    const bool useless =
        (going_nowhere(*copy) || done(*copy)) &&
        (dropped || (roll.free() && !copies.current.empty() && !own) ||
         (draft_.nodes().moves(*copy) &&
          (copies.replaced.contains(copy->instance) ||
           (cannot_start(copy->status) && tally.all >= most.wanted + most.surge))));
    // One that is not ready may yet be, should the new revision be worse.
    const bool spare = tally.available + (is_available(record, *copy) ? 0 : unready) > least;
    if ((useless || spare) && (victim == nullptr || rank(copy) < rank(victim))) victim = copy;
  }
  return victim;
}

}  // namespace muster::failover
