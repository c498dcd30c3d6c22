#include "failover/rollout/planner.h"

#include <algorithm>
#include <format>
#include <tuple>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/data_homes.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"
#include "failover/placement/preparation.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {

void RolloutPlanner::add_instances() {
  if (!surges()) return placer_.fill();
  while (surge_once()) continue;
  if (!draft_.is_stuck()) draft_.placeable();
}

// Whether the revisions differ only in files that running processes reload, one instance after
// another. Old instances then count as current.
static bool takes_turns(const WorkloadRecord& record, const Revision& stable) {
  Placement old;
  old.pins = stable.pins;
  return runs_the_same(stable.spec, record.spec) &&
         fit_of(old, record.spec, record.pins) == Fit::InTurn;
}

static bool has_no_new(const Tally& tally) { return tally.healthy == 0 && tally.unproven == 0; }

static bool is_half_done(const WorkloadRollout& roll, const Placement& placement) {
  return roll.stable != 0 && placement.revision != roll.stable;
}

// Whether the new revision waits for another workload or fits nowhere. May mark the draft as stuck.
static bool is_blocked(const PlanDraft& draft, PlacementHolds& holds,
                       const WorkloadRecord& record) {
  return draft.is_unplaceable(record.spec.name) || !holds.why_not_yet(record).empty();
}

// Stops an instance that does not serve, to make room for a repair (see surge_steps.h). An instance
// of the newest revision is stopped only if the rollout is paused and at least two instances do not
// serve.
void RolloutPlanner::make_room_for_repair() {
  const InstanceSets& instances = draft_.instances();
  if (!instances.stopping.empty()) return;
  Placements idle = instances.wanted();
  std::erase_if(idle, [&](const Placement* one) {
    return one->revision == record_.roll.stable || is_ready(*one) || one->active || done(*one);
  });
  if (record_.roll.pause == Pause::No || idle.size() < 2 || forbids_old_code(record_))
    std::erase_if(
        idle, [&](const Placement* placement) { return placement->revision == record_.revision; });
  std::erase_if(idle, [&](const Placement* placement) {
    const Choice choice = draft_.occupancy().without({placement}, [&] {
      return draft_.occupancy().choose_for(stable().spec, {.revision = stable().number});
    });
    return choice.node.empty() || choice.last_resort;
  });
  if (!idle.empty())
    draft_.act(*first_to_stop(idle, {}), {Cause::Surplus, "makes room for a repair"});
}

SurgeTally RolloutPlanner::count() {
  const InstanceSets& instances = draft_.instances();
  const WorkloadRollout& roll = record_.roll;
  SurgeTally tally{limits_.budget(), tally_of(record_, instances, draft_.nodes()),
                   instances.current.size(), roll.free()};
  tally.may_add =
      limits_.may_add(tally.instances.fresh) || DataHomes(draft_, record_).needs_new_revision();
  tally.passed_over = !roll.refused_on.empty();
  tally.is_blocked =
      roll.free() && has_no_new(tally.instances) && is_blocked(draft_, holds_, record_);
  tally.lost_stable = std::ranges::any_of(instances.lost, [&](const Placement* placement) {
    return placement->revision == roll.stable && !instances.replaced.contains(placement->instance);
  });
  tally.has_left_over = std::ranges::any_of(instances.old, [&](const Placement* placement) {
    return placement->revision != roll.stable && !is_ready(*placement);
  });
  tally.has_fallback = stable_.has_value();
  tally.only_files_differ = stable_ && takes_turns(record_, *stable_);
  return tally;
}

bool RolloutPlanner::surge_once() {
  SurgeTally tally = count();
  const SurgeStep wanted = wanted_step(tally);
  if (must_clear_left_over(tally)) {
    make_room_for_repair();
    if (record_.roll.pause != Pause::No || !draft_.instances().stopping.empty()) return false;
    tally.current = draft_.instances().current.size();
  }
  if (wanted == SurgeStep::Wait) return false;
  PlacementHolds::Held held = holds_.held_back(record_, draft_.instances());
  const SurgeStep step = step_within_budget(wanted, tally, held.instances);
  if (step == wanted) return place(step, tally);
  crowded_ = step == SurgeStep::WaitForRoom;
  if (step == SurgeStep::WaitForHeldInstance) draft_.wait(std::move(held.why));
  if (step == SurgeStep::MakeRoom) make_room_for_repair();
  return false;
}

bool RolloutPlanner::place(SurgeStep step, const SurgeTally& tally) {
  const Placement* replaces = placer_.unreplaced();
  const bool only_repairs = step == SurgeStep::RepairWithStable;
  const bool may_repair = step != SurgeStep::PlaceNew;
  const std::string awaited = only_repairs ? "" : holds_.why_not_yet(record_);
  const bool repairs_first =
      may_repair && (step != SurgeStep::PlaceNewElseRepair || !awaited.empty());
  std::string why = repairs_first ? holds_.why_not_yet(stable().spec, true) : awaited;
  if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
  if (draft_.waits(std::move(why))) return false;
  const auto new_fits = [&] {
    return !placer_.choose(record_.spec, placer_.request_for(replaces), replaces).node.empty();
  };
  if (repairs_first || (may_repair && !new_fits())) {
    // If `replaces` is done, it is a new instance that was given up. A repair does not replace it.
    if (replaces != nullptr && done(*replaces)) replaces = nullptr;
    const Placement* lost = replaces != nullptr ? replaces : placer_.unreplaced(true);
    if (repair(step, tally, lost != nullptr && !done(*lost) ? lost : nullptr)) return true;
  }
  const bool waits = draft_.waits(awaited);
  if (only_repairs && !tally.is_promoted) make_room_for_repair();
  return !only_repairs && !waits && place_new(tally, replaces);
}

bool RolloutPlanner::repair(SurgeStep step, const SurgeTally& tally, const Placement* replaces) {
  Choice choice =
      placer_.choose(stable().spec, {.with_grounds = true, .revision = stable().number}, replaces);
  if (choice.node.empty() || choice.last_resort) return false;
  // A repair must not take the capacity that an old instance frees for the new revision, unless
  // an instance was lost: a new one in its place would leave no room for the repair.
  if (step != SurgeStep::RepairWithStable && !tally.lost_stable &&
      !draft_.instances().stopping.empty())
    return false;
  if (tally.is_promoted && !repairs_after_promotion(tally) &&
      choice.node != record_.roll.refused_on)
    return false;
  choice.reason +=
      "; revision " + std::to_string(record_.revision) + " may have no more instances yet";
  placer_.place(std::move(choice), replaces, stable().number);
  return true;
}

bool RolloutPlanner::place_new(const SurgeTally& tally, const Placement* replaces) {
  const Placer::Step step = placer_.add_instance(replaces, true);
  if (step != Placer::Step::NoRoom) return step == Placer::Step::Taken;
  crowded_ = true;
  const Budget& most = tally.budget;
  const bool frees =
      most.unavailable != 0 &&
      std::ranges::any_of(draft_.instances().old,
                          [&](const auto* old) { return would_free_room(*old); }) &&
      (tally.instances.available + most.unavailable > most.wanted || tally.instances.unproven != 0);
  if (!frees && !preempt(draft_, holds_, record_)) placer_.find_no_room();
  return false;
}

const Revision& RolloutPlanner::stable() const {
  CHECK(stable_.has_value());
  return *stable_;
}

bool RolloutPlanner::would_free_room(const Placement& old) {
  return !placer_.choose_without({&old}, {.gone = record_.roll.refused_on}).node.empty();
}

void RolloutPlanner::retire() {
  while (const Placement* victim = surges() ? next_to_retire() : next_replaced()) {
    if (draft_.waits(why_spared(record_, draft_.instances(), *victim))) return;
    EndCause end = draft_.cause_of(*victim);
    if (surges() && !draft_.nodes().moves(*victim)) {
      const Tally tally = tally_of(record_, draft_.instances(), draft_.nodes());
      const bool on_trust = tally.healthy == 0 && tally.available <= limits_.budget().wanted &&
                            victim->revision == record_.roll.stable;
      if (on_trust && draft_.waits(why_kept_running(draft_, record_, *victim))) return;
      if (!record_.roll.free())
        end.detail = std::format("the rollout of revision {} can do without it", record_.revision);
    }
    if (end.cause == Cause::NewRevision && victim->revision == record_.revision)
      end.cause = Cause::Surplus;
    if (!draft_.act(*victim, std::move(end))) return;
  }
}

// An old instance stops if the wanted number is ready without it. One that moves also stops if its
// replacement is ready, or is starting while the instance itself is failing.
const Placement* RolloutPlanner::next_replaced() {
  const InstanceSets& instances = draft_.instances();
  if (instances.old.empty()) return nullptr;
  for (const Placement* next : instances.current) {
    const auto old = std::ranges::find(instances.old, next->replaces, &Placement::instance);
    if (old == instances.old.end() || !draft_.nodes().moves(**old) || (*old)->active) continue;
    if (is_ready(*next) || (is_failing(**old) && !is_failing(*next))) return *old;
  }
  const Placement* victim = first_to_stop(instances.old, instances.replaced);
  const std::uint32_t ready = instances.proven() + InstanceSets::ready(instances.old) -
                              (victim->status.phase == Phase::Ready ? 1U : 0U);
  const bool useless = (is_failing(*victim) || done(*victim)) && !instances.current.empty();
  if (useless || ready >= record_.replicas()) return victim;
  const char* whose = !draft_.nodes().moves(*victim)                   ? "of an earlier revision"
                      : !draft_.nodes().vacated.contains(victim->node) ? "that must move"
                      : draft_.state().nodes.at(victim->node).leaves()
                          ? "on nodes that are leaving"
                          : "on nodes that are draining";
  const std::size_t count = instances.old.size();
  draft_.wait(std::format("{} instance{} {} go on until {} are ready without them", count,
                          count == 1 ? "" : "s", whose, record_.replicas()));
  return nullptr;
}

// Returns a canary to stop if there are too many, as when a lost canary's node returns; else null.
const Placement* RolloutPlanner::surplus_canary(const Tally& tally) {
  const InstanceSets& instances = draft_.instances();
  if (record_.roll.stage != Stage::Canary || tally.fresh <= limits_.budget().canaries ||
      !instances.stopping.empty() || !stable_)
    return nullptr;
  for (auto placement = instances.current.rbegin(); placement != instances.current.rend();
       ++placement) {
    if (is_new(record_, **placement) && (*placement)->rollout_health != RolloutHealth::Healthy)
      return *placement;
  }
  return nullptr;
}

OldInstance RolloutPlanner::describe(const Placement& placement) {
  const InstanceSets& instances = draft_.instances();
  const WorkloadRollout& roll = record_.roll;
  return {
      .is_available = is_available(record_, placement),
      .is_dead = is_failing(placement) || done(placement),
      .cannot_start = cannot_start(placement.status),
      .must_move = draft_.nodes().moves(placement),
      .is_replaced = instances.replaced.contains(placement.instance),
      .frees_room =
          !roll.free() && crowded_ && instances.stopping.empty() && would_free_room(placement),
      // A paused rollback has no fallback, and is repaired with its own revision.
      .is_abandoned = is_half_done(roll, placement) &&
                      (roll.pause == Pause::No || (roll.rollback_to != 0 && is_failing(placement))),
      .is_stand_in = placement.revision == roll.stable &&
                     placement.placed_at >= record_.applied_at && !done(placement),
      .on_refusing_node = placement.node == roll.refused_on};
}

const Placement* RolloutPlanner::next_to_retire() {
  const InstanceSets& instances = draft_.instances();
  RetireTally tally{.budget = limits_.budget(),
                    .instances = tally_of(record_, instances, draft_.nodes()),
                    .is_promoted = record_.roll.free(),
                    .has_current = !instances.current.empty()};
  if (const Placement* canary = surplus_canary(tally.instances)) return canary;
  for (const Placement* placement : instances.old)
    tally.old_unavailable += !is_available(record_, *placement);
  const auto rank = [&](const Placement* placement) {
    return std::tuple(placement->active, !is_failing(*placement), !draft_.nodes().moves(*placement),
                      !is_half_done(record_.roll, *placement),
                      !instances.replaced.contains(placement->instance),
                      is_available(record_, *placement), ~placement->instance);
  };
  const Placement* victim = nullptr;
  for (const Placement* placement : instances.old) {
    const OldInstance old = describe(*placement);
    if (!has_reason_to_end(tally, old)) continue;
    tally.is_blocked =
        !old.on_refusing_node && has_no_new(tally.instances) && is_blocked(draft_, holds_, record_);
    if (retirement_of(tally, old) == Retirement::Keep) continue;
    // Its successor could start neither on its node nor anywhere else.
    if (is_ready(*placement) && is_replaced_at_home(record_) &&
        !ever_fits(draft_.state().nodes.at(placement->node), record_.spec) &&
        DataHomes(draft_, record_).needs(placement->node))
      continue;
    if (victim == nullptr || rank(placement) < rank(victim)) victim = placement;
  }
  return victim;
}

}  // namespace muster::failover
