#include "failover/rollout/judge.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/restart_escalation.h"
#include "base/quantity.h"
#include "failover/autoscale/reading_table.h"
#include "failover/placement/data_homes.h"
#include "failover/placement/feasibility.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr std::uint32_t kFailuresFatal = 3;
constexpr std::chrono::seconds kElectedWithin{5};
// A planned wait moves the deadline in steps, because each step is a write to the log.
constexpr std::chrono::seconds kExtendedAfterMin{1};
// A rate needs two samples, and one sample may be lost.
constexpr Duration kGateDataTimeout = 4 * kSampleEvery;

// Returns why the instance last exited, such as ": exit 3". The reason comes from the events,
// because the instance's status already describes the next start.
std::string last_end(const ClusterState& state, const Placement& placement) {
  const std::string subject = "instance/" + std::to_string(placement.instance);
  for (auto event = state.events.rbegin(); event != state.events.rend(); ++event) {
    if (event->subject != subject || event->kind != "instance-backoff") continue;
    if (const std::string reason = event->reason(); !reason.empty()) return ": " + reason;
  }
  return "";
}

// Returns what the instance printed before it failed, such as ": no such table".
std::string last_output(const Placement& placement) {
  const BoxedOptional<RecentFailures>& failures = placement.status.failures;
  const std::string output = failures ? failures->summary() : "";
  return output.empty() ? "" : ": " + output;
}

// The failures since the instance came to its revision, including one whose restart is still due.
std::uint32_t failures_of(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  const bool is_due = status.phase == Phase::Backoff && status.next_start != WallTime{};
  return placement.setbacks() - std::min(placement.setbacks(), placement.restarts_before) +
         (is_due ? 1 : 0);
}

// How long the instance must be ready to count as healthy. After a crash, it must outlive the time
// that it took to crash.
Duration time_to_prove(const UpdateSpec& update, const Placement& placement) {
  const InstanceStatus& status = placement.status;
  if (failures_of(placement) == 0 || !status.failures || status.failures->gaps.empty())
    return update.min_ready;
  const WallTime::duration longest = in_ms(update.deadline / 4);
  const auto lasted = status.failures->gaps.back().from - status.first_served_at;
  return std::max<Duration>(update.min_ready, std::clamp(2 * lasted, {}, longest));
}

std::string pause_text(const WorkloadRecord& record) {
  const WorkloadRollout& roll = record.roll;
  return "its rollout is paused" + (roll.pause == Pause::Asked ? "" : " (" + roll.why + ")") +
         " until `muster rollout resume " + record.spec.name + "`, or revert";
}

}  // namespace

bool RolloutJudge::step(RolloutStep step, std::string why, NodeName node) {
  const bool is_halted = forbids_old_code(record_) && record_.roll.rollback_to == 0 &&
                         record_.roll.stable != 0 && !update_of(record_.spec).on_failure;
  if (step == RolloutStep::Fail && is_halted) {
    step = RolloutStep::Halt;
    why += "; it is not rolled back, because the new revision may have changed its data";
  }
  if (step != RolloutStep::Finish) draft_.wait(why.empty() ? "its rollout continues" : why);
  draft_.decide(
      StepRollout{record_.spec.name, record_.revision, step, std::move(why), std::move(node)});
  return true;
}

// Whether the workload is scaled to zero or all its nodes have failed. No instance can then show
// that the revision works.
bool RolloutJudge::is_without_instances() {
  return limits_.budget().wanted == 0 &&
         (record_.count || (record_.spec.on_every_node && !draft_.instances().lost.empty()));
}

bool RolloutJudge::judge() {
  const WorkloadRollout& roll = record_.roll;
  const UpdateSpec& update = update_of(record_.spec);
  draft_.keep_on_agenda();
  if (roll.pause != Pause::No) draft_.wait(pause_text(record_));
  if (is_without_instances()) {
    draft_.wait("its rollout continues when it has instances again");
    return false;
  }
  Placements fresh;
  for (const Placement* placement : draft_.placed()) {
    if (is_new(record_, *placement) && placement->wanted == Wanted::Run &&
        !draft_.nodes().has_lost(*placement))
      fresh.push_back(placement);
  }
  if (roll.pause == Pause::No &&
      (judge_requests() || judge_instances(fresh) || judge_members(fresh) || judge_gates(fresh)))
    return true;
  const bool progress = note_healthy(fresh);
  if (roll.pause != Pause::No) return false;
  if (roll.awaits_promotion && update.promote == Promotion::Manual) {
    draft_.wait("its canaries are healthy: it awaits `muster rollout promote " + record_.spec.name +
                "`");
    return false;
  }
  std::uint32_t canaries = limits_.budget().canaries;
  if (record_.spec.on_every_node && canaries > 1) {
    const auto aside = std::ranges::count_if(
        draft_.instances().old, [&](const auto* one) { return limits_.is_set_aside(*one); });
    canaries = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(limits_.budget().wanted - aside, 1, canaries));
  }
  if (roll.stage == Stage::Canary &&
      tally_of(record_, draft_.instances(), draft_.nodes()).healthy >= canaries) {
    const bool manual = update.promote == Promotion::Manual && canaries != 0;
    return step(manual ? RolloutStep::Await : RolloutStep::Promote);
  }
  const WallTime from =
      progress ? draft_.now() : std::max(draft_.since(roll.progress_at), draft_.context().began);
  if (std::string awaited = what_is_awaited(fresh); !awaited.empty()) {
    const WallTime next = from + in_ms(std::max<Duration>(update.deadline / 20, kExtendedAfterMin));
    return !draft_.is_before(next) && step(RolloutStep::Extend, std::move(awaited));
  }
  if (draft_.is_before(from + in_ms(update.deadline))) return false;
  const auto late = std::ranges::find_if(fresh, [](const Placement* placement) {
    return placement->rollout_health != RolloutHealth::Healthy;
  });
  const auto stuck = draft_.state().unplaceable.find(record_.spec.name);
  std::string why = "no more instances became healthy within " + duration_text(update.deadline);
  if (late != fresh.end()) {
    why += ": " + instance_status_text(**late);
    if ((*late)->status.phase != Phase::Ready) return blame(**late, std::move(why));
  } else if (stuck != draft_.state().unplaceable.end()) {
    why += ": no node can take one; " + stuck->second.front();
  }
  return step(RolloutStep::Fail, std::move(why));
}

// Returns the planned wait during which no new instance can prove itself; empty if there is none.
std::string RolloutJudge::what_is_awaited(const Placements& fresh) {
  const Placements& all = draft_.placed();
  const auto ending = std::ranges::find_if(all, [&](const Placement* one) {
    // One without a process ends at once. In a crash loop it would keep restarting the deadline.
    return !is_new(record_, *one) && !done(*one) && !one->lost &&
           (one->status.pid != 0 || one->leased()) && !draft_.nodes().cut_off.contains(one->node) &&
           (one->wanted == Wanted::Stop || one->status.standing == Standing::Demoting);
  });
  const auto& lease_ends = draft_.context().lease_ends;
  const auto is_unproven = [&](const Placement* one) {
    // An old instance that hangs in the kernel is still listed after its lease has moved on.
    const bool waits_for_lease = one->exclusive && one->status.pid == 0 && ending != all.end() &&
                                 !(lease_ends && lease_ends(*one) > draft_.now());
    return one->rollout_health != RolloutHealth::Healthy && !waits_for_lease;
  };
  if (std::ranges::any_of(fresh, is_unproven)) return "";
  if (const NodeName node = DataHomes(draft_, record_).absent_home(); !node.empty())
    return "it waits for " + node + ", which has the data of an instance";
  if (draft_.is_unplaceable(record_.spec.name)) return "";
  if (ending != all.end()) return "it waits until " + instance_text(**ending) + " has ended";
  const std::string why = holds_.why_not_yet(record_);
  return draft_.is_stuck() ? "" : why;  // nothing will provide a workload that is not applied
}

// Blames a failed instance on its node or on the revision. The node may be at fault, until the
// revision has also failed on a second node.
bool RolloutJudge::blame(const Placement& placement, std::string why) {
  const bool was_tried = std::ranges::any_of(draft_.second_tries(), [&](const auto& one) {
    return one.second.workload == placement.workload && one.second.revision == placement.revision &&
           one.second.at >= record_.applied_at && one.second.outcome != SecondTry::Outcome::Won;
  });
  const bool may_move =
      record_.spec.restart.elsewhere != false && record_.spec.restart.attempts == 0 &&
      (unready_cause_of(record_, placement) == Cause::StartFailed || !keeps_data(record_.spec)) &&
      !took_change_in_place(record_, placement) && placement.rollout_health == RolloutHealth::None;
  // Without a free node, another try costs a healthy instance. That is acceptable if the failed try
  // has cost one too, or if the revision is healthy elsewhere, and no further instance is missing.
  const InstanceSets& instances = draft_.instances();
  const std::size_t ready =
      InstanceSets::ready(instances.old) + InstanceSets::ready(instances.current);
  const bool may_stop_one =
      ready + 1 == record_.replicas() ||
      (ready >= record_.replicas() && tally_of(record_, instances, draft_.nodes()).healthy != 0);
  const bool can_try =
      has_another_node(placement.node) &&
      (may_stop_one || !draft_.occupancy().choose(record_.spec, {}, placement.node).node.empty());
  const bool may_be_node = !was_tried && may_move && record_.roll.rollback_to == 0;
  if (may_be_node && can_try) return refuse(placement.node, std::move(why));
  if (may_be_node && has_another_node(placement.node))
    why += "; only " + placement.node + " had room: if that node is at fault, cordon it";
  return step(RolloutStep::Fail, std::move(why));
}

bool RolloutJudge::has_another_node(const NodeName& node) const {
  if (DataHomes(draft_, record_).needs(node)) return false;
  return std::ranges::any_of(draft_.state().nodes, [&](const auto& other) {
    return other.first != node && !why_closed(other.second) &&
           ever_fits(other.second, record_.spec);
  });
}

bool RolloutJudge::refuse(const NodeName& node, std::string why) {
  const NodeName& passed = record_.roll.refused_on;
  if (passed.empty() && !node.empty() && has_another_node(node))
    return step(RolloutStep::PassOver, std::move(why), node);
  return step(RolloutStep::Fail, why + (passed.empty() ? "; no other node can take it"
                                                       : "; it also failed on " + passed));
}

bool RolloutJudge::judge_refusal() {
  const std::optional<StartFailure>& refusal = draft_.refusal();
  if (!refusal || record_.roll.pause != Pause::No) return false;
  if (!refusal->node.empty() && refusal->node == record_.roll.refused_on) return false;
  return refuse(refusal->node, refusal->why);
}

bool RolloutJudge::judge_instances(const Placements& fresh) {
  const NodeName& passed = record_.roll.refused_on;
  for (const Placement* placement : fresh) {
    const InstanceStatus& status = placement->status;
    // Files that validateFiles rejected must not reach other instances. In a rollback the files
    // were good before, so a secret key is at fault instead.
    if (record_.roll.rollback_to == 0 && status.files.rejected != 0 &&
        status.files.rejected == digest_of(placement->pins))
      return step(RolloutStep::Fail, instance_text(*placement) + ": " + status.files.kept);
    if (cannot_start(status)) {
      if (placement->node == passed) continue;
      // A failure on an unhealthy node is no evidence against the revision.
      const bool sick = !draft_.state().nodes.at(placement->node).conditions.empty();
      if (sick && record_.spec.on_every_node) continue;
      const Choice other = sick && has_another_node(placement->node)
                               ? draft_.occupancy().choose(record_.spec, {}, placement->node)
                               : Choice();
      if (other.node.empty() || other.last_resort || other.node == passed)
        return refuse(placement->node, instance_status_text(*placement));
      return draft_.act(*placement, {unready_cause_of(record_, *placement),
                                     "its node is unhealthy, and cannot start it"});
    }
    const std::uint32_t failures = failures_of(*placement);
    const bool over =
        done(*placement) && status.failed && given_up(record_, *placement) != GivenUp::There;
    if (over) return step(RolloutStep::Fail, instance_status_text(*placement));
    if (failures >= kFailuresFatal && placement->node != passed &&
        !draft_.nodes().has_second(*placement)) {
      return blame(*placement,
                   instance_text(*placement) + " has failed " + std::to_string(failures) +
                       " times" + last_end(draft_.state(), *placement) + last_output(*placement) +
                       "; see `muster logs " + std::to_string(placement->instance) + "`");
    }
  }
  // With `on: every node` an instance cannot move, so it is stopped only for the stable revision.
  const bool everywhere = record_.spec.on_every_node;
  for (const Placement* placement : fresh) {
    if (placement->node == passed && placement->rollout_health != RolloutHealth::Healthy &&
        (!everywhere || limits_.fallback().has_value())) {
      return draft_.act(*placement, {Cause::RevisionFailed,
                                     "its node has refused this revision, and is passed over"});
    }
    if (placement->rollout_health == RolloutHealth::None &&
        draft_.nodes().cut_off.contains(placement->node) &&
        action_for(record_.spec, Cause::NodeLost) != Action::Wait)
      return draft_.act(*placement,
                        {Cause::NodeLost, "its node is away, and would hold the rollout up"});
  }
  return false;
}

bool RolloutJudge::judge_requests() {
  const auto& why_failed = draft_.context().why_canary_failed;
  std::string why = why_failed ? why_failed(record_) : "";
  return !why.empty() && step(RolloutStep::Fail, std::move(why));
}

// Fails the rollout if the new members of a group cannot be promoted. A member that is ready may
// still be unable to take over.
bool RolloutJudge::judge_members(const Placements& fresh) {
  std::string nodes;
  std::uint32_t failed = 0;
  for (const Placement* placement : fresh) {
    if (placement->status.standing == Standing::Active) return false;
    if (placement->failed_promotions == 0) continue;
    nodes += (failed++ == 0 ? "" : " and ") + placement->node;
  }
  if (failed == 0) return false;
  const Placements& old = draft_.instances().old;
  const bool at_its_end =
      failed == fresh.size() && old.size() == 1 && old.front()->status.standing == Standing::Active;
  // A second new member would need the node of the active one.
  const bool has_no_second_try =
      at_its_end && is_replaced_at_home(record_) && failed + 1 >= limits_.budget().wanted;
  if (failed < std::min(limits_.budget().wanted, 2U) && !has_no_second_try) return false;
  // A rollback continues as long as it can: until only the active instance is left to replace.
  if (record_.roll.rollback_to != 0 && !at_its_end) return false;
  return step(RolloutStep::Fail, "its new members could not be made active on " + nodes);
}

// Compares each gate with the mean of the new instances that are ready.
bool RolloutJudge::judge_gates(const Placements& fresh) {
  if (draft_.context().readings == nullptr || !is_gated(record_)) return false;
  const UpdateSpec& update = update_of(record_.spec);
  for (const Gate& gate : update.gates) {
    double sum = 0;
    double count = 0;
    for (const Placement* placement : fresh) {
      const Reading* read = draft_.context().readings->of(*placement, gate.measure);
      if (read == nullptr || !read->problem.empty() || placement->status.phase != Phase::Ready)
        continue;
      sum += from_millionths(read->value);
      ++count;
    }
    if (count == 0) continue;
    const bool above = gate.max && sum / count > from_millionths(*gate.max);
    if (!above && !(gate.min && sum / count < from_millionths(*gate.min))) continue;
    return step(RolloutStep::Fail,
                "gate " + to_text(gate.measure) + " is " +
                    measured_text(gate.measure, sum / count) + (above ? ", above " : ", below ") +
                    measured_text(gate.measure, from_millionths(above ? *gate.max : *gate.min)));
  }
  for (const Placement* placement : fresh) {
    if (placement->status.phase != Phase::Ready ||
        placement->rollout_health == RolloutHealth::Healthy ||
        draft_.nodes().cut_off.contains(placement->node))
      continue;
    std::string lacks = gate_without_data(*placement);
    if (lacks.empty()) continue;
    const WallTime until =
        std::max({draft_.since(placement->ready_at), draft_.since(record_.roll.progress_at),
                  draft_.context().began}) +
        in_ms(std::max(kGateDataTimeout, update.min_ready));
    if (!draft_.is_before(until)) return step(RolloutStep::LackData, std::move(lacks));
  }
  return false;
}

std::string RolloutJudge::gate_without_data(const Placement& placement) const {
  if (draft_.context().readings == nullptr || !is_gated(record_) || done(placement)) return "";
  for (const Gate& gate : update_of(record_.spec).gates) {
    const Reading* read = draft_.context().readings->of(placement, gate.measure);
    if (gate.measure.kind == MeasureKind::Prometheus) {  // only one instance's agent runs the query
      for (const Placement* other : draft_.placed()) {
        if (read == nullptr && is_new(record_, *other))
          read = draft_.context().readings->of(*other, gate.measure);
      }
    }
    if (read != nullptr && read->problem.empty()) continue;
    return "gate " + to_text(gate.measure) + " has no data of " + instance_text(placement) +
           (read == nullptr ? "" : ": " + read->problem);
  }
  return "";
}

bool RolloutJudge::note_healthy(const Placements& fresh) {
  bool progress = false;
  for (const Placement* placement : fresh) {
    const bool well = placement->status.phase == Phase::Ready || succeeded(*placement);
    const bool heard = !draft_.context().unheard.contains(placement->node) &&
                       !draft_.context().suspected.contains(placement->node);
    if (placement->rollout_health == RolloutHealth::Healthy || !well || !heard ||
        placement->turn != placement->status.files.turn)
      continue;
    // The node may have failed without having been declared failed yet.
    if (draft_.context().silent.contains(placement->node)) continue;
    const Duration min_ready = time_to_prove(update_of(record_.spec), *placement);
    WallTime due = draft_.since(placement->ready_at) + in_ms(min_ready);
    // If this was due well before the election (other clock, or no coordinator), wait again.
    if (due + kElectedWithin < draft_.context().began)
      due = draft_.context().began + in_ms(min_ready);
    if (!done(*placement) && draft_.is_before(due)) {
      if (!record_.roll.awaits_promotion)
        draft_.wait(instance_text(*placement) + " is healthy when it has been ready for " +
                    duration_text(min_ready));
    } else if (const auto& awaits = draft_.context().awaits_first_answer;
               awaits && awaits(*placement)) {
      // A cold cache looks like a hang until the requests end.
      draft_.replan_at(draft_.now() + std::chrono::seconds(1));
      draft_.wait(instance_text(*placement) + " has not answered its first requests yet");
    } else if (!draft_.waits(gate_without_data(*placement))) {
      progress = progress || placement->rollout_health == RolloutHealth::None;
      draft_.decide(NoteHealthy{record_.spec.name, record_.revision, placement->instance},
                    {placement});
    }
  }
  return progress;
}

// Finishes the rollout if it is complete. Instances on a node that is unreachable, takes nothing
// new or has refused the revision are replaced later.
void RolloutJudge::conclude() {
  const WorkloadRollout& roll = record_.roll;
  // Even a failed rollback finishes once all instances are healthy again.
  const bool may =
      roll.pause == Pause::No || (roll.pause == Pause::Failed && roll.rollback_to != 0);
  const bool everywhere = record_.spec.on_every_node;
  const InstanceSets& instances = draft_.instances();
  bool whole = may && roll.stage == Stage::All && instances.moving.empty();
  bool served = !has_active(record_.spec) || limits_.budget().wanted == 0;
  std::size_t healthy = 0;
  std::string left;
  for (const Placement* placement : instances.wanted()) {
    const bool aside = everywhere ? limits_.is_set_aside(*placement)
                                  : (draft_.nodes().cut_off.contains(placement->node) &&
                                     std::ranges::contains(instances.current, placement)) ||
                                        (draft_.is_stuck() && placement->node == roll.refused_on);
    const bool good =
        is_new(record_, *placement) && placement->rollout_health == RolloutHealth::Healthy;
    healthy += good;
    served = served || placement->status.standing == Standing::Active;
    whole = whole && (good || aside);
    if (!good) left = ", but for " + instance_text(*placement);
  }
  if (whole && served && !is_without_instances() &&
      (healthy >= limits_.budget().wanted || (healthy != 0 && instances.stopping.empty()))) {
    step(RolloutStep::Finish, std::move(left));
  } else {
    draft_.wait("its rollout continues");
  }
}

}  // namespace muster::failover
