#include "failover/rollout/judge.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/ladder.h"
#include "base/quantity.h"
#include "failover/autoscale/reading_table.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instance_numbers.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr std::uint32_t kRestartsFatal = 3;
constexpr std::chrono::seconds kElectedWithin{5};
// A rate takes two samples, and one may be lost.
constexpr Duration kGatePatience = 4 * kSampleEvery;

// ": exit 3"; its status speaks of the next start by now.
std::string last_end(const ClusterState& state, const Placement& copy) {
  const std::string subject = "instance/" + std::to_string(copy.instance);
  for (auto event = state.events.rbegin(); event != state.events.rend(); ++event) {
    if (event->subject != subject || event->kind != "instance-backoff") continue;
    if (const std::string reason = event->reason(); !reason.empty()) return ": " + reason;
  }
  return "";
}

std::string pause_text(const WorkloadRecord& record) {
  const Roll& roll = record.roll;
  return "its rollout is paused" + (roll.pause == Pause::Asked ? "" : " (" + roll.why + ")") +
         " until `muster rollout resume " + record.spec.name + "`, or revert";
}

}  // namespace

bool RolloutJudge::step(const WorkloadRecord& record, RollStep step, std::string why,
                        NodeName node) {
  if (step != RollStep::Finish) draft_.wait(record, why.empty() ? "its rollout continues" : why);
  draft_.decide(
      StepRollout{record.spec.name, record.revision, step, std::move(why), std::move(node)});
  return true;
}

// For now: it is scaled to zero, or all its nodes have failed. Nothing can prove the revision.
bool RolloutJudge::is_without_instances(const WorkloadRecord& record) {
  return limits_.budget().wanted == 0 &&
         (record.count || (record.spec.on_every_node && !draft_.copies_of(record).lost.empty()));
}

bool RolloutJudge::judge(const WorkloadRecord& record) {
  const Roll& roll = record.roll;
  const UpdateSpec& update = update_of(record.spec);
  draft_.keep_on_agenda();
  if (roll.pause != Pause::No) draft_.wait(record, pause_text(record));
  if (draft_.circumstances().version < kRolloutsSince) return false;
  if (is_without_instances(record)) {
    draft_.wait(record, "its rollout continues when it has instances again");
    return false;
  }
  Placements fresh;
  for (const Placement* copy : draft_.occupancy().copies_of(record.spec.name)) {
    if (is_new(record, *copy) && copy->wanted == Wanted::Run && !draft_.nodes().has_lost(*copy))
      fresh.push_back(copy);
  }
  if (roll.pause == Pause::No && (judge_requests(record) || judge_copies(record, fresh) ||
                                  judge_members(record, fresh) || judge_gates(record, fresh)))
    return true;
  const bool progress = note_healthy(record, fresh);
  if (roll.pause != Pause::No) return false;
  if (roll.awaits && update.promote == Promotion::Manual) {
    draft_.wait(record, "its canaries are healthy: it awaits `muster rollout promote " +
                            record.spec.name + "`");
    return false;
  }
  std::uint32_t canaries = limits_.budget().canaries;
  if (record.spec.on_every_node && canaries > 1) {
    const Placements& old = draft_.copies_of(record).old;
    const auto aside = std::count_if(old.begin(), old.end(),
                                     [&](const auto* copy) { return limits_.is_set_aside(*copy); });
    canaries = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(limits_.budget().wanted - aside, 1, canaries));
  }
  if (roll.stage == Stage::Canary &&
      tally_of(record, draft_.copies_of(record), draft_.nodes()).healthy >= canaries) {
    const bool manual = update.promote == Promotion::Manual && canaries != 0;
    return step(record, manual ? RollStep::Await : RollStep::Promote);
  }
  const WallTime due =
      (progress ? draft_.now()
                : std::max(draft_.since(roll.progress_at), draft_.circumstances().began)) +
      in_ms(update.deadline);
  draft_.look_again(due);
  if (draft_.now() < due) return false;
  const auto late = std::find_if(fresh.begin(), fresh.end(), [](const Placement* copy) {
    return copy->proof != Proof::Healthy;
  });
  const auto stuck = draft_.state().unplaceable.find(record.spec.name);
  std::string why = "no more instances became healthy within " + duration_text(update.deadline);
  if (late != fresh.end()) {
    why += ": " + how_it_is(**late);
    if ((*late)->status.phase != Phase::Ready) return blame(record, **late, std::move(why));
  } else if (stuck != draft_.state().unplaceable.end()) {
    why += ": no node can take one; " + stuck->second.front();
  }
  return step(record, RollStep::Fail, std::move(why));
}

// The fault may be that of its node, until the revision has failed on a second one.
bool RolloutJudge::blame(const WorkloadRecord& record, const Placement& copy, std::string why) {
  const bool was_tried = std::ranges::any_of(draft_.second_tries(), [&](const auto& one) {
    return one.second.workload == copy.workload && one.second.revision == copy.revision &&
           one.second.at >= record.applied_at && one.second.outcome != SecondTry::Outcome::Won;
  });
  const bool may_move = record.spec.restart.elsewhere && record.spec.restart.attempts == 0 &&
                        !stays_with_its_data(record, copy) && !took_change_in_place(record, copy) &&
                        copy.proof == Proof::None &&
                        draft_.circumstances().version >= kHealingSince;
  // Without a free node a try costs a healthy instance, and too many may be missing already.
  const Copies& copies = draft_.copies_of(record);
  const bool is_short =
      Copies::ready(copies.old) + Copies::ready(copies.current) + 1 < record.replicas();
  const bool can_try =
      has_another_node(record, copy.node) &&
      (!is_short || !draft_.occupancy().choose(record.spec, {}, copy.node).node.empty());
  if (!was_tried && may_move && record.roll.like == 0 && can_try)
    return refuse(record, copy.node, std::move(why));
  return step(record, RollStep::Fail, std::move(why));
}

bool RolloutJudge::has_another_node(const WorkloadRecord& record, const NodeName& node) const {
  return std::ranges::any_of(draft_.state().nodes, [&](const auto& other) {
    return other.first != node && !why_closed(other.second) && ever_fits(other.second, record.spec);
  });
}

bool RolloutJudge::refuse(const WorkloadRecord& record, const NodeName& node, std::string why) {
  const NodeName& passed = record.roll.refused_on;
  if (passed.empty() && !node.empty() && has_another_node(record, node))
    return step(record, RollStep::PassOver, std::move(why), node);
  return step(
      record, RollStep::Fail,
      why + (passed.empty() ? "; no other node can take it" : "; it also failed on " + passed));
}

bool RolloutJudge::judge_refusal(const WorkloadRecord& record) {
  const std::optional<StartFailure>& refusal = draft_.refusal();
  if (!refusal || record.roll.pause != Pause::No || draft_.circumstances().version < kRolloutsSince)
    return false;
  if (!refusal->node.empty() && refusal->node == record.roll.refused_on) return false;
  return refuse(record, refusal->node, refusal->why);
}

bool RolloutJudge::judge_copies(const WorkloadRecord& record, const Placements& fresh) {
  const NodeName& passed = record.roll.refused_on;
  for (const Placement* copy : fresh) {
    const InstanceStatus& status = copy->status;
    // No other instance gets these files. Those of a rollback were good, so a key is at fault.
    if (record.roll.like == 0 && status.files.rejected != 0 &&
        status.files.rejected == digest_of(copy->pins))
      return step(record, RollStep::Fail, instance_text(*copy) + ": " + status.files.kept);
    if (cannot_start(status)) {
      if (copy->node == passed) continue;
      // That says nothing of the revision.
      const bool sick = !draft_.state().nodes.at(copy->node).conditions.empty();
      if (sick && record.spec.on_every_node) continue;
      const Choice other = sick ? draft_.occupancy().choose(record.spec, {}, copy->node) : Choice();
      if (other.node.empty() || other.last_resort || other.node == passed)
        return refuse(record, copy->node, how_it_is(*copy));
      draft_.stop(*copy, "its node is unhealthy, and cannot start it");
      return true;
    }
    const std::size_t restarts =
        copy->setbacks() - std::min(copy->setbacks(), copy->restarts_before);
    const bool over = done(*copy) && status.failed && given_up(record, *copy) != GivenUp::There;
    if (over) return step(record, RollStep::Fail, how_it_is(*copy));
    if (restarts >= kRestartsFatal && copy->node != passed && !draft_.nodes().has_second(*copy)) {
      return blame(record, *copy,
                   instance_text(*copy) + " was restarted " + std::to_string(restarts) + " times" +
                       last_end(draft_.state(), *copy) + "; see `muster logs " +
                       std::to_string(copy->instance) + "`");
    }
  }
  // On every node an instance has nowhere else to go: it gives way only to the stable revision.
  const bool everywhere = record.spec.on_every_node;
  for (const Placement* copy : fresh) {
    if (copy->node == passed && copy->proof != Proof::Healthy &&
        (!everywhere || limits_.fallback().has_value())) {
      draft_.stop(*copy, "its node has refused this revision, and is passed over");
      return true;
    }
    if (!everywhere && copy->proof == Proof::None && draft_.nodes().cut_off.contains(copy->node)) {
      draft_.stop(*copy, "its node is away, and would hold the rollout up");
      return true;
    }
  }
  return false;
}

bool RolloutJudge::judge_requests(const WorkloadRecord& record) {
  const auto& why_failed = draft_.circumstances().why_canary_failed;
  std::string why = why_failed ? why_failed(record) : "";
  return !why.empty() && step(record, RollStep::Fail, std::move(why));
}

// A member that is ready may still be unable to take over.
bool RolloutJudge::judge_members(const WorkloadRecord& record, const Placements& fresh) {
  std::string nodes;
  std::uint32_t failed = 0;
  for (const Placement* copy : fresh) {
    if (copy->status.standing == Standing::Active) return false;
    if (copy->failed_promotions == 0) continue;
    nodes += (failed++ == 0 ? "" : " and ") + copy->node;
  }
  if (failed == 0 || failed < std::min(limits_.budget().wanted, 2U)) return false;
  // A revert goes on for as long as it can: until only the active one is left to be replaced.
  const Placements& old = draft_.copies_of(record).old;
  const bool at_its_end =
      failed == fresh.size() && old.size() == 1 && old.front()->status.standing == Standing::Active;
  if (record.roll.like != 0 && !at_its_end) return false;
  return step(record, RollStep::Fail, "its new members could not be made active on " + nodes);
}

// By the mean of the new instances that are ready.
bool RolloutJudge::judge_gates(const WorkloadRecord& record, const Placements& fresh) {
  if (draft_.circumstances().readings == nullptr || !is_gated(record)) return false;
  const UpdateSpec& update = update_of(record.spec);
  for (const Gate& gate : update.gates) {
    double sum = 0;
    double count = 0;
    for (const Placement* copy : fresh) {
      const Reading* read = draft_.circumstances().readings->of(*copy, gate.measure);
      if (read == nullptr || !read->problem.empty() || copy->status.phase != Phase::Ready) continue;
      sum += from_millionths(read->value);
      ++count;
    }
    if (count == 0) continue;
    const bool above = gate.max && sum / count > from_millionths(*gate.max);
    if (!above && !(gate.min && sum / count < from_millionths(*gate.min))) continue;
    return step(record, RollStep::Fail,
                "gate " + to_text(gate.measure) + " is " +
                    measured_text(gate.measure, sum / count) + (above ? ", above " : ", below ") +
                    measured_text(gate.measure, from_millionths(above ? *gate.max : *gate.min)));
  }
  for (const Placement* copy : fresh) {
    if (copy->status.phase != Phase::Ready || copy->proof == Proof::Healthy ||
        draft_.nodes().cut_off.contains(copy->node))
      continue;
    std::string lacks = gate_without_data(record, *copy);
    if (lacks.empty()) continue;
    const WallTime until =
        std::max({draft_.since(copy->ready_at), draft_.since(record.roll.progress_at),
                  draft_.circumstances().began}) +
        in_ms(std::max(kGatePatience, update.min_ready));
    if (draft_.now() >= until) return step(record, RollStep::LackData, std::move(lacks));
    draft_.look_again(until);
  }
  return false;
}

std::string RolloutJudge::gate_without_data(const WorkloadRecord& record,
                                            const Placement& copy) const {
  if (draft_.circumstances().readings == nullptr || !is_gated(record) || done(copy)) return "";
  for (const Gate& gate : update_of(record.spec).gates) {
    const Reading* read = draft_.circumstances().readings->of(copy, gate.measure);
    if (gate.measure.kind == MeasureKind::Prometheus) {  // one instance's agent asks for all
      for (const Placement* other : draft_.occupancy().copies_of(record.spec.name)) {
        if (read == nullptr && is_new(record, *other))
          read = draft_.circumstances().readings->of(*other, gate.measure);
      }
    }
    if (read != nullptr && read->problem.empty()) continue;
    return "gate " + to_text(gate.measure) + " has no data of " + instance_text(copy) +
           (read == nullptr ? "" : ": " + read->problem);
  }
  return "";
}

bool RolloutJudge::note_healthy(const WorkloadRecord& record, const Placements& fresh) {
  const Duration min_ready = update_of(record.spec).min_ready;
  bool progress = false;
  for (const Placement* copy : fresh) {
    const bool well = copy->status.phase == Phase::Ready || succeeded(*copy);
    const bool heard = !draft_.circumstances().unheard.contains(copy->node) &&
                       !draft_.circumstances().suspected.contains(copy->node);
    if (copy->proof == Proof::Healthy || !well || !heard || copy->turn != copy->status.files.turn)
      continue;
    // Its node may have failed, and the verdict may only be held back.
    if (draft_.circumstances().silent.contains(copy->node)) continue;
    WallTime due = draft_.since(copy->ready_at) + in_ms(min_ready);
    // The coordinator before would have noted that: its clock was another, or nobody has watched.
    if (due + kElectedWithin < draft_.circumstances().began)
      due = draft_.circumstances().began + in_ms(min_ready);
    if (draft_.now() < due && !done(*copy)) {
      draft_.look_again(due);
      if (!record.roll.awaits)
        draft_.wait(record, instance_text(*copy) + " is healthy when it has been ready for " +
                                duration_text(min_ready));
    } else if (std::string lacks = gate_without_data(record, *copy); !lacks.empty()) {
      draft_.wait(record, std::move(lacks));
    } else {
      progress = progress || copy->proof == Proof::None;
      draft_.decide(NoteHealthy{record.spec.name, record.revision, copy->instance}, {copy});
    }
  }
  return progress;
}

// What is left on a node that is away, takes nothing new or has refused it follows when it can.
void RolloutJudge::conclude(const WorkloadRecord& record) {
  const Roll& roll = record.roll;
  // A revert that has failed is over all the same when all is well again.
  const bool may = roll.pause == Pause::No || (roll.pause == Pause::Failed && roll.like != 0);
  const bool everywhere = record.spec.on_every_node;
  const Copies& copies = draft_.copies_of(record);
  bool whole = may && roll.stage == Stage::All &&
               draft_.circumstances().version >= kRolloutsSince && copies.moving.empty();
  bool served = !has_active(record.spec) || limits_.budget().wanted == 0;
  std::size_t healthy = 0;
  std::string left;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      const bool aside =
          everywhere ? limits_.is_set_aside(*copy)
                     : (some == &copies.current && draft_.nodes().cut_off.contains(copy->node)) ||
                           (draft_.is_stuck() && copy->node == roll.refused_on);
      const bool good = is_new(record, *copy) && copy->proof == Proof::Healthy;
      healthy += good;
      served = served || copy->status.standing == Standing::Active;
      whole = whole && (good || aside);
      if (!good) left = ", but for " + instance_text(*copy);
    }
  }
  if (whole && served && !is_without_instances(record) &&
      (healthy >= limits_.budget().wanted || (healthy != 0 && copies.stopping.empty()))) {
    step(record, RollStep::Finish, std::move(left));
  } else {
    draft_.wait(record, "its rollout continues");
  }
}

}  // namespace muster::failover
