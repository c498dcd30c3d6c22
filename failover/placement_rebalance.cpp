// The part of Planning that moves one copy after another to emptier nodes, while it is asked to.
#include "base/legacy_texts.h"
#include "base/quantity.h"
#include "failover/placement_planning.h"

namespace muster::failover {

void Planning::rebalance() {
  if (beside_.version < kRolloutsSince) return;
  const Rebalancing& so_far = *before_.rebalancing;
  const auto found = before_.placements.find(so_far.moving);
  if (found == before_.placements.end() || found->second.lost) {
    const std::optional<Move> move = occupancy_.best_move();
    if (move) {
      decide(StepRebalance{move->copy->instance, move->to, move->reason}, {move->copy});
    } else {
      decide(StepRebalance{.why = kBalanced, .balanced = true});
    }
    return;
  }
  const Placement& copy = found->second;
  const auto record = before_.workloads.find(copy.workload);
  const Duration patience = record == before_.workloads.end()
                                ? UpdateSpec().deadline
                                : update_of(record->second.spec).deadline;
  const WallTime due = since(so_far.moved_at) + in_ms(patience);
  look_again(due);
  std::string why =
      at_ < due ? "" : instance_text(copy) + " has not moved within " + duration_text(patience);
  for (const Placement* next : Placements(occupancy_.copies_of(copy.workload))) {
    if (next->replaces != copy.instance || next->wanted == Wanted::Stop ||
        copy.wanted == Wanted::Stop)
      continue;
    if (going_nowhere(*next)) why = how_it_is(*next);
    if (!why.empty()) stop(*next, "the move is called off");
  }
  if (!why.empty()) decide(StepRebalance{.why = std::move(why)});
}

}  // namespace muster::failover
