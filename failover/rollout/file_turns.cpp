#include "failover/rollout/file_turns.h"

#include <algorithm>
#include <tuple>

namespace muster::failover {

void grant_turns(PlanDraft& draft, const RolloutLimits& limits, const WorkloadRecord& record) {
  if (record.pins.empty()) return;
  const Copies copies = draft.copies_of(record);
  const auto order = [](const Placement* copy) {
    return std::tuple(copy->status.files.stale ? copy->turn : 0, copy->active, copy->instance);
  };
  // Then the active one restarts only as a standby (failover/leases/actives.h).
  const bool can_give_way =
      std::any_of(copies.current.begin(), copies.current.end(), [](const Placement* copy) {
        return !copy->active && copy->failed_promotions == 0 && copy->status.phase == Phase::Ready;
      });
  std::uint32_t fresh = record.roll.open() ? tally_of(record, copies, draft.nodes()).fresh : 0;
  const Placement* busy = nullptr;
  const Placement* next = nullptr;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      if (done(*copy) || draft.nodes().cut_off.contains(copy->node)) continue;
      const bool behind =
          copy->revision == record.revision && copy->pins != record.pins && limits.may_add(fresh);
      const bool in_turn = copy->turn != copy->status.files.turn;
      // One that failed before must not hold up the others, and may be fixed by this.
      if (behind && (in_turn || going_nowhere(*copy)))
        fresh += draft.decide(GrantTurn{copy->instance, in_turn}, {copy});
      if (in_turn) busy = copy;
      const Standing standing = copy->status.standing;
      const bool gives_way = copy->active
                                 ? can_give_way
                                 : standing == Standing::Active || standing == Standing::Demoting;
      // A turn would bring it the new files as well.
      const bool held = !behind && copy->revision == record.revision && copy->pins != record.pins;
      const bool restarts = copy->status.files.stale && !gives_way && !held;
      const bool due = (behind && !going_nowhere(*copy)) || restarts;
      if (due && !in_turn && (next == nullptr || order(copy) < order(next))) next = copy;
    }
  }
  if (next != nullptr && next->pins != record.pins && next->revision == record.revision &&
      !limits.may_add(fresh))
    next = nullptr;
  if (busy == nullptr && next != nullptr) draft.decide(GrantTurn{next->instance}, {next});
  const Placement* awaited = busy != nullptr ? busy : next;
  if (awaited == nullptr) return;
  const std::string& kept = awaited->status.files.kept;
  const bool ready = awaited->status.phase == Phase::Ready;
  draft.wait(record, "instances take new files one after another, and " +
                         (!kept.empty() ? instance_text(*awaited) + " cannot: " + kept
                          : ready ? instance_text(*awaited) + " is yet to be found ready with them"
                                  : how_it_is(*awaited)));
}

}  // namespace muster::failover
