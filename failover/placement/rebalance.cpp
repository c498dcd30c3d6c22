#include "failover/placement/rebalance.h"

#include "base/model/legacy_texts.h"
#include "base/quantity.h"

namespace muster::failover {

void plan_rebalance(PlanDraft& draft) {
  if (draft.circumstances().version < kRolloutsSince) return;
  const Rebalancing& so_far = *draft.state().rebalancing;
  const auto found = draft.state().placements.find(so_far.moving);
  if (found == draft.state().placements.end() || found->second.lost) {
    const std::optional<Move> move = draft.occupancy().best_move();
    if (move) {
      draft.decide(StepRebalance{move->copy->instance, move->to, move->reason}, {move->copy});
    } else {
      draft.decide(StepRebalance{.why = kBalanced, .balanced = true});
    }
    return;
  }
  const Placement& copy = found->second;
  const auto record = draft.state().workloads.find(copy.workload);
  const Duration patience = record == draft.state().workloads.end()
                                ? UpdateSpec().deadline
                                : update_of(record->second.spec).deadline;
  const WallTime due = draft.since(so_far.moved_at) + in_ms(patience);
  draft.look_again(due);
  std::string why = draft.now() < due
                        ? ""
                        : instance_text(copy) + " has not moved within " + duration_text(patience);
  for (const Placement* next : Placements(draft.occupancy().copies_of(copy.workload))) {
    if (next->replaces != copy.instance || next->wanted == Wanted::Stop ||
        copy.wanted == Wanted::Stop)
      continue;
    if (going_nowhere(*next)) why = how_it_is(*next);
    if (!why.empty()) draft.stop(*next, "the move is called off");
  }
  if (!why.empty()) draft.decide(StepRebalance{.why = std::move(why)});
}

}  // namespace muster::failover
