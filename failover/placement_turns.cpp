// The part of Planning that lets one copy after another take new files, or restart for them.
#include <tuple>

#include "failover/placement_planning.h"

namespace muster::failover {

void Planning::grant_turns(const WorkloadRecord& record) {
  if (record.pins.empty()) return;
  const Copies copies = copies_of(record);
  const auto order = [](const Placement* copy) {
    return std::tuple(copy->status.files.stale ? copy->turn : 0, copy->active, copy->instance);
  };
  const Placement* busy = nullptr;
  const Placement* next = nullptr;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      if (done(*copy) || nodes_.cut_off.contains(copy->node)) continue;
      const bool behind = copy->revision == record.revision && copy->pins != record.pins;
      const bool in_turn = copy->turn != copy->status.files.turn;
      // One that failed before must not hold up the others, and may be mended by this.
      if (behind && (in_turn || going_nowhere(*copy)))
        decide(GrantTurn{copy->instance, in_turn}, {copy});
      if (in_turn) busy = copy;
      const bool due = (behind && !going_nowhere(*copy)) || copy->status.files.stale;
      if (due && !in_turn && (next == nullptr || order(copy) < order(next))) next = copy;
    }
  }
  if (busy == nullptr && next != nullptr) decide(GrantTurn{next->instance}, {next});
  const Placement* awaited = busy != nullptr ? busy : next;
  if (awaited == nullptr) return;
  const std::string& kept = awaited->status.files.kept;
  wait(record,
       "copies take new files one after another, and " +
           (kept.empty() ? how_it_is(*awaited) : instance_text(*awaited) + " cannot: " + kept));
}

}  // namespace muster::failover
