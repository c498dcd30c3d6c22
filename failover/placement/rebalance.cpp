#include "failover/placement/rebalance.h"

#include "base/model/legacy_texts.h"
#include "base/quantity.h"

namespace muster::failover {

void plan_rebalance(PlanDraft& draft) {
  const Rebalancing& so_far = *draft.state().rebalancing;
  const auto found = draft.state().placements.find(so_far.moving);
  if (found == draft.state().placements.end() || found->second.lost) {
    const std::optional<Move> move = draft.occupancy().best_move();
    if (move) {
      draft.decide(StepRebalance{move->placement->instance, move->to, move->reason},
                   {move->placement});
    } else {
      draft.decide(StepRebalance{.why = kBalanced, .balanced = true});
    }
    return;
  }
  const Placement& placement = found->second;
  const auto record = draft.state().workloads.find(placement.workload);
  const Duration timeout = record == draft.state().workloads.end()
                               ? UpdateSpec().deadline
                               : update_of(record->second.spec).deadline;
  const WallTime due = draft.since(so_far.moved_at) + in_ms(timeout);
  draft.replan_at(due);
  std::string why = draft.now() < due ? ""
                                      : instance_text(placement) + " has not moved within " +
                                            duration_text(timeout);
  for (const Placement* next : Placements(draft.occupancy().instances_of(placement.workload))) {
    if (next->replaces != placement.instance || next->wanted == Wanted::Stop ||
        placement.wanted == Wanted::Stop)
      continue;
    if (is_failing(*next)) why = instance_status_text(*next);
    if (!why.empty()) draft.act(*next, {Cause::Surplus, "the move is called off"});
  }
  if (!why.empty()) draft.decide(StepRebalance{.why = std::move(why)});
}

}  // namespace muster::failover
