// The part of Planning that exchanges the copies of an open roll-out, within its Budget.
#include <algorithm>
#include <tuple>
#include <utility>

#include "failover/placement_planning.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {

const Revision* Planning::fallback(const WorkloadRecord& record) const {
  const Revision* stable = stable_of(before_, record);
  if (stable == nullptr || record.roll.like != 0) return nullptr;
  const WorkloadSpec& spec = stable->spec;
  const bool same = runs_the_same(spec, record.spec) && same_contents(stable->pins, record.pins);
  return same || spec.exclusive || spec.on_every_node != record.spec.on_every_node ? nullptr
                                                                                   : stable;
}

bool Planning::may_add(const WorkloadRecord& record, std::uint32_t fresh) const {
  const Roll& roll = record.roll;
  return roll.free() || (roll.pause == Pause::No && fresh < budget(record).canaries);
}

void Planning::surge(const WorkloadRecord& record) {
  while (surge_once(record)) {
  }
  if (!stuck_) placeable(record.spec.name);
}

bool Planning::surge_once(const WorkloadRecord& record) {
  const Budget most = budget(record);
  const Copies& copies = copies_of(record);
  const Tally tally = tally_of(record, copies, nodes_);
  const Roll& roll = record.roll;
  // After promotion only the node that was passed over gets the stable revision back.
  const Revision* stable = roll.free() && roll.refused_on.empty() ? nullptr : fallback(record);
  // A copy that has shown nothing yet stands for none that is lost.
  const bool missing = tally.staying - (stable != nullptr ? tally.unproven : 0) < most.wanted;
  const bool anew = may_add(record, tally.fresh) || (missing && stable == nullptr);
  if (copies.current.size() >= most.wanted || !(anew || missing)) return false;
  Held held = held_back(record, copies);
  if (tally.all + held.copies >= most.wanted + most.surge ||
      copies.current.size() + held.copies >= most.wanted ||
      (!anew && tally.staying - tally.unproven + held.copies >= most.wanted)) {
    crowded_ = anew && held.copies == 0;
    if (held.copies != 0) wait(record, std::move(held.why));
    return false;
  }
  const Placement* replaces = unreplaced(record, copies);
  std::string why = why_not_yet(record.spec);
  if (why.empty() && replaces != nullptr) why = why_no_move(*replaces);
  if (!why.empty()) {
    wait(record, std::move(why));
    return false;
  }
  const Errand errand = errand_for(record, copies, replaces);
  if (stable != nullptr && missing &&
      (!anew || occupancy_.choose_for(record.spec, errand).node.empty())) {
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;  // a new one that was given up
    Choice choice =
        choose(stable->spec, {.with_grounds = true, .revision = stable->number}, replaces);
    // The room that an old copy is leaving, or has just left, is for the new one.
    if (!choice.node.empty() && (!anew || copies.stopping.empty()) &&
        (!roll.free() || choice.node == roll.refused_on)) {
      choice.reason +=
          "; revision " + std::to_string(record.revision) + " may have no more copies yet";
      place(record, std::move(choice), replaces, stable->number);
      return true;
    }
  }
  if (!anew) return false;
  const Step step = add_copy(record, replaces, true);
  if (step != Step::NoRoom) return step == Step::Taken;
  crowded_ = true;
  const bool frees = most.unavailable != 0 &&
                     std::any_of(copies.old.begin(), copies.old.end(),
                                 [&](const auto* old) { return would_free_room(record, *old); }) &&
                     (tally.available + most.unavailable > most.wanted || tally.unproven != 0);
  if (!frees && !preempt(record)) find_no_room(record);
  return false;
}

// One copy at a time makes room.
std::string Planning::why_no_room_yet(const WorkloadRecord& record) {
  const Copies& copies = copies_of(record);
  const auto text = [](const Placement& copy, const char* what) {
    return "the next copy needs the room of an old one, which ends when " + instance_text(copy) +
           what;
  };
  if (!copies.stopping.empty()) return text(*copies.stopping.front(), " has ended");
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      const bool awaited = is_new(record, *copy) || stands_in(record, *copy);
      if (awaited && !is_available(record, *copy) && !nodes_.cut_off.contains(copy->node))
        return text(*copy, " is healthy");
    }
  }
  return "";
}

bool Planning::would_free_room(const WorkloadRecord& record, const Placement& old) {
  return !choose_without(record, {&old}, {.gone = record.roll.refused_on}).node.empty();
}

void Planning::retire(const WorkloadRecord& record) {
  while (const Placement* victim = next_to_retire(record)) {
    if (std::string why = why_spared(record, copies_of(record), *victim); !why.empty()) {
      return wait(record, std::move(why));
    }
    const bool replaced = record.roll.free() || nodes_.moves(*victim);
    stop(*victim, replaced ? why_it_goes(record, *victim)
                           : "the roll-out of revision " + std::to_string(record.revision) +
                                 " can do without it");
  }
}

// Until the new revision is promoted, a copy of the stable one ends only for a canary's room.
const Placement* Planning::next_to_retire(const WorkloadRecord& record) {
  const Budget most = budget(record);
  const Copies& copies = copies_of(record);
  const Tally tally = tally_of(record, copies, nodes_);
  const Roll& roll = record.roll;
  if (roll.stage == Stage::Canary && tally.fresh > most.canaries && copies.stopping.empty() &&
      fallback(record) != nullptr) {
    // A canary is back with its node.
    for (auto copy = copies.current.rbegin(); copy != copies.current.rend(); ++copy) {
      if (is_new(record, **copy) && (*copy)->proof != Proof::Healthy) return *copy;
    }
  }
  const auto half_done = [&](const Placement* copy) {
    return roll.stable != 0 && copy->revision != roll.stable;
  };
  const auto rank = [&](const Placement* copy) {
    return std::tuple(copy->active, !going_nowhere(*copy), !nodes_.moves(*copy), !half_done(copy),
                      !copies.replaced.contains(copy->instance), is_available(record, *copy),
                      ~copy->instance);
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
    if (!for_room && !surplus && !dropped && !nodes_.moves(*copy)) continue;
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
