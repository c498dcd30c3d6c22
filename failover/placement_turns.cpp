// The part of Planning that lets one copy after another take new files, or restart for them.
#include <algorithm>
#include <tuple>

#include "failover/placement_planning.h"

namespace muster::failover {

void Planning::grant_turns(const WorkloadRecord& record) {
  if (record.pins.empty()) return;
  const Copies copies = copies_of(record);
  const auto order = [](const Placement* copy) {
    return std::tuple(copy->status.files.stale ? copy->turn : 0, copy->active, copy->instance);
  };
  // Then the active one restarts only as a standby (failover/actives.h).
  const bool can_give_way =
      std::any_of(copies.current.begin(), copies.current.end(), [](const Placement* copy) {
        return !copy->active && copy->failed_promotions == 0 && copy->status.phase == Phase::Ready;
      });
  std::uint32_t fresh = record.roll.open() ? tally_of(record, copies, nodes_).fresh : 0;
  const Placement* busy = nullptr;
  const Placement* next = nullptr;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      if (done(*copy) || nodes_.cut_off.contains(copy->node)) continue;
      const bool behind =
          copy->revision == record.revision && copy->pins != record.pins && may_add(record, fresh);
      const bool in_turn = copy->turn != copy->status.files.turn;
      // One that failed before must not hold up the others, and may be mended by this.
      if (behind && (in_turn || going_nowhere(*copy)))
        fresh += decide(GrantTurn{copy->instance, in_turn}, {copy});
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
      !may_add(record, fresh))
    next = nullptr;
  if (busy == nullptr && next != nullptr) decide(GrantTurn{next->instance}, {next});
  const Placement* awaited = busy != nullptr ? busy : next;
  if (awaited == nullptr) return;
  const std::string& kept = awaited->status.files.kept;
  const bool ready = awaited->status.phase == Phase::Ready;
  wait(record, "copies take new files one after another, and " +
                   (!kept.empty() ? instance_text(*awaited) + " cannot: " + kept
                    : ready       ? instance_text(*awaited) + " is yet to be found ready with them"
                                  : how_it_is(*awaited)));
}

}  // namespace muster::failover
