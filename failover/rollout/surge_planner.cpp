#include "failover/rollout/surge_planner.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "failover/placement/trimmer.h"
#include "failover/state/revisions.h"

namespace muster::failover {

void SurgePlanner::surge(const WorkloadRecord& record) {
  while (surge_once(record)) {
  }
  if (!draft_.is_stuck()) draft_.placeable(record.spec.name);
}

bool SurgePlanner::surge_once(const WorkloadRecord& record) {
  const Budget most = limits_.budget();
  const Copies& copies = draft_.copies_of(record);
  const Tally tally = tally_of(record, copies, draft_.nodes());
  const Roll& roll = record.roll;
  // After promotion only the node that was passed over gets the stable revision back.
  const Revision* stable = roll.free() && roll.refused_on.empty() ? nullptr : limits_.fallback();
  // An instance that has shown nothing yet stands for none that is lost.
  const bool missing = tally.staying - (stable != nullptr ? tally.unproven : 0) < most.wanted;
  const bool anew = limits_.may_add(tally.fresh) || (missing && stable == nullptr);
  if (copies.current.size() >= most.wanted || !(anew || missing)) return false;
  PlacementHolds::Held held = holds_.held_back(record, copies);
  if (tally.all + held.copies >= most.wanted + most.surge ||
      copies.current.size() + held.copies >= most.wanted ||
      (!anew && tally.staying - tally.unproven + held.copies >= most.wanted)) {
    crowded_ = anew && held.copies == 0;
    if (held.copies != 0) draft_.wait(record, std::move(held.why));
    return false;
  }
  const Placement* replaces = placer_.unreplaced(record, copies);
  std::string why = holds_.why_not_yet(record.spec);
  if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
  if (!why.empty()) {
    draft_.wait(record, std::move(why));
    return false;
  }
  const PlacementRequest request = placer_.request_for(record, copies, replaces);
  if (stable != nullptr && missing &&
      (!anew || draft_.occupancy().choose_for(record.spec, request).node.empty())) {
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;  // a new one that was given up
    Choice choice =
        placer_.choose(stable->spec, {.with_grounds = true, .revision = stable->number}, replaces);
    // The room that an old instance is leaving, or has just left, is for the new one.
    if (!choice.node.empty() && (!anew || copies.stopping.empty()) &&
        (!roll.free() || choice.node == roll.refused_on)) {
      choice.reason +=
          "; revision " + std::to_string(record.revision) + " may have no more copies yet";
      placer_.place(record, std::move(choice), replaces, stable->number);
      return true;
    }
  }
  if (!anew) return false;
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
    const bool replaced = record.roll.free() || draft_.nodes().moves(*victim);
    draft_.stop(*victim, replaced ? why_it_goes(draft_, record, *victim)
                                  : "the roll-out of revision " + std::to_string(record.revision) +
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
      limits_.fallback() != nullptr) {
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
    const bool dropped = half_done(copy) && roll.pause == Pause::No;
    if (!for_room && !surplus && !dropped && !draft_.nodes().moves(*copy)) continue;
    const bool frees = for_room && copy->node != roll.refused_on;
    const std::uint32_t least = most.wanted - (frees ? most.unavailable : 0);
    const bool useless = (going_nowhere(*copy) || done(*copy)) &&
                         (dropped || (roll.free() && !copies.current.empty()));
    // One that is not ready may yet be, should the new revision be worse.
    const bool spare = tally.available + (is_available(record, *copy) ? 0 : unready) > least;
    if ((useless || spare) && (victim == nullptr || rank(copy) < rank(victim))) victim = copy;
  }
  return victim;
}

}  // namespace muster::failover
