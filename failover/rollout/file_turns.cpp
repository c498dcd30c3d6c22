#include "failover/rollout/file_turns.h"

#include <algorithm>
#include <tuple>

namespace muster::failover {

void grant_turns(PlanDraft& draft, const RolloutLimits& limits, const WorkloadRecord& record) {
  if (record.pins.empty()) return;
  const InstanceSets instances = draft.instances();
  const auto order = [](const Placement* placement) {
    return std::tuple(placement->status.files.stale ? placement->turn : 0, placement->active,
                      placement->instance);
  };
  // If a standby can take over, the active instance is demoted before it restarts
  // (failover/leases/succession.h).
  const bool can_give_way = std::ranges::any_of(instances.current, [](const Placement* one) {
    return !one->active && one->failed_promotions == 0 && is_ready(*one);
  });
  std::uint32_t fresh = record.roll.open() ? tally_of(record, instances, draft.nodes()).fresh : 0;
  const Placement* busy = nullptr;
  const Placement* next = nullptr;
  for (const Placement* placement : instances.wanted()) {
    if (done(*placement) || draft.nodes().cut_off.contains(placement->node)) continue;
    const bool behind = placement->revision == record.revision && placement->pins != record.pins &&
                        limits.may_add(fresh);
    const bool in_turn = placement->turn != placement->status.files.turn;
    // An instance that is already failing must not hold up the others, and the files may fix it.
    if (behind && (in_turn || is_failing(*placement)))
      fresh += draft.decide(GrantTurn{placement->instance, in_turn}, {placement});
    if (in_turn) busy = placement;
    const Standing standing = placement->status.standing;
    const bool gives_way = placement->active
                               ? can_give_way
                               : standing == Standing::Active || standing == Standing::Demoting;
    // A turn to restart would also give the instance the new files, which it may not have yet.
    // A pause also keeps the instances of earlier revisions running.
    const bool held = placement->revision == record.revision
                          ? !behind && placement->pins != record.pins
                          : record.roll.pause == Pause::Asked;
    const bool restarts = placement->status.files.stale && !gives_way && !held;
    const bool due = (behind && !is_failing(*placement)) || restarts;
    if (due && !in_turn && (next == nullptr || order(placement) < order(next))) next = placement;
  }
  if (next != nullptr && next->pins != record.pins && next->revision == record.revision &&
      !limits.may_add(fresh))
    next = nullptr;
  if (busy == nullptr && next != nullptr) draft.decide(GrantTurn{next->instance}, {next});
  const Placement* awaited = busy != nullptr ? busy : next;
  if (awaited == nullptr) return;
  const std::string& kept = awaited->status.files.kept;
  const bool ready = awaited->status.phase == Phase::Ready;
  draft.wait("instances take new files one after another, and " +
             (!kept.empty() ? instance_text(*awaited) + " cannot: " + kept
              : ready       ? instance_text(*awaited) + " is yet to be found ready with them"
                            : instance_status_text(*awaited)));
}

}  // namespace muster::failover
