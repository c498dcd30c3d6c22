// The part of Planning that judges a roll-out: which copies are healthy, whether it goes on, fails
// or is done. docs/ROLLOUTS.md has the rules.
#include <algorithm>
#include <utility>

#include "base/ladder.h"
#include "base/quantity.h"
#include "failover/feasibility.h"
#include "failover/placement_planning.h"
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
  return "its roll-out is paused" + (roll.pause == Pause::Asked ? "" : " (" + roll.why + ")") +
         " until `muster rollout resume " + record.spec.name + "`, or revert";
}

}  // namespace

WallTime Planning::since(WallTime at) const {
  if (at > at_) return beside_.began;
  return beside_.clock_set ? std::max(at, beside_.began) : at;
}

Budget Planning::budget(const WorkloadRecord& record) const {
  return budget_of(record.spec, wanted_);
}

bool Planning::step(const WorkloadRecord& record, RollStep step, std::string why, NodeName node) {
  if (step != RollStep::Finish) wait(record, why.empty() ? "its roll-out goes on" : why);
  decide(StepRollout{record.spec.name, record.revision, step, std::move(why), std::move(node)});
  return true;
}

bool Planning::judge(const WorkloadRecord& record) {
  const Roll& roll = record.roll;
  const UpdateSpec& update = update_of(record.spec);
  unsettled_ = true;
  wanted_ = wanted_copies(before_, record);
  if (roll.pause != Pause::No) wait(record, pause_text(record));
  if (beside_.version < kRolloutsSince) return false;
  if (record.count && wanted_ == 0) {
    wait(record, "its roll-out goes on when it has copies again");
    return false;
  }
  Placements fresh;
  for (const Placement* copy : occupancy_.copies_of(record.spec.name)) {
    if (is_new(record, *copy) && copy->wanted == Wanted::Run && !nodes_.has_lost(*copy))
      fresh.push_back(copy);
  }
  if (roll.pause == Pause::No &&
      (judge_copies(record, fresh) || judge_members(record, fresh) || judge_gates(record, fresh)))
    return true;
  const bool progress = note_healthy(record, fresh);
  if (roll.pause != Pause::No) return false;
  if (roll.awaits && update.promote == Promotion::Manual) {
    wait(record,
         "its canaries are healthy: it awaits `muster rollout promote " + record.spec.name + "`");
    return false;
  }
  std::uint32_t canaries = budget(record).canaries;
  if (record.spec.on_every_node && canaries > 1) {
    const Placements& old = copies_of(record).old;
    const auto aside = std::count_if(old.begin(), old.end(),
                                     [&](const auto* copy) { return is_set_aside(record, *copy); });
    canaries = static_cast<std::uint32_t>(std::clamp<std::int64_t>(wanted_ - aside, 1, canaries));
  }
  if (roll.stage == Stage::Canary &&
      tally_of(record, copies_of(record), nodes_).healthy >= canaries) {
    const bool manual = update.promote == Promotion::Manual && canaries != 0;
    return step(record, manual ? RollStep::Await : RollStep::Promote);
  }
  const WallTime due =
      (progress ? at_ : std::max(since(roll.progress_at), beside_.began)) + in_ms(update.deadline);
  look_again(due);
  if (at_ < due) return false;
  const auto late = std::find_if(fresh.begin(), fresh.end(), [](const Placement* copy) {
    return copy->proof != Proof::Healthy;
  });
  const auto stuck = before_.unplaceable.find(record.spec.name);
  return step(
      record, RollStep::Fail,
      "no more copies became healthy within " + duration_text(update.deadline) +
          (late != fresh.end()                  ? ": " + how_it_is(**late)
           : stuck != before_.unplaceable.end() ? ": no node can take one; " + stuck->second.front()
                                                : ""));
}

bool Planning::judge_copies(const WorkloadRecord& record, const Placements& fresh) {
  const NodeName& passed = record.roll.refused_on;
  const auto another_than = [&](const NodeName& name) {
    return std::any_of(before_.nodes.begin(), before_.nodes.end(), [&](const auto& node) {
      return node.first != name && !why_closed(node.second) && ever_fits(node.second, record.spec);
    });
  };
  for (const Placement* copy : fresh) {
    const InstanceStatus& status = copy->status;
    if (status.phase == Phase::Refused) {
      if (copy->node == passed) continue;
      if (passed.empty() && another_than(copy->node))
        return step(record, RollStep::PassOver, how_it_is(*copy), copy->node);
      return step(record, RollStep::Fail,
                  how_it_is(*copy) + (passed.empty() ? "; no other node can take it"
                                                     : "; so was one on " + passed));
    }
    const std::size_t restarts =
        copy->setbacks() - std::min(copy->setbacks(), copy->restarts_before);
    const bool over = done(*copy) && status.failed && given_up(record, *copy) != GivenUp::There;
    if (over) return step(record, RollStep::Fail, how_it_is(*copy));
    if (restarts >= kRestartsFatal && copy->node != passed) {
      return step(record, RollStep::Fail,
                  instance_text(*copy) + " was restarted " + std::to_string(restarts) + " times" +
                      last_end(before_, *copy) + "; see `muster logs " +
                      std::to_string(copy->instance) + "`");
    }
  }
  // On every node a copy has nowhere else to go: it gives way only to the stable revision.
  const bool everywhere = record.spec.on_every_node;
  for (const Placement* copy : fresh) {
    if (copy->node == passed && copy->proof != Proof::Healthy &&
        (!everywhere || fallback(record) != nullptr)) {
      stop(*copy, "its node has refused this revision, and is passed over");
      return true;
    }
    if (!everywhere && copy->proof == Proof::None && nodes_.cut_off.contains(copy->node)) {
      stop(*copy, "its node is away, and would hold the roll-out up");
      return true;
    }
  }
  return false;
}

// A member that is ready may still be unable to take over.
bool Planning::judge_members(const WorkloadRecord& record, const Placements& fresh) {
  std::string nodes;
  std::uint32_t failed = 0;
  for (const Placement* copy : fresh) {
    if (copy->status.standing == Standing::Active) return false;
    if (copy->failed_promotions == 0) continue;
    nodes += (failed++ == 0 ? "" : " and ") + copy->node;
  }
  if (failed == 0 || failed < std::min(wanted_, 2U)) return false;
  // A revert goes on for as long as it can: until only the active one is left to be replaced.
  const Placements& old = copies_of(record).old;
  const bool at_its_end =
      failed == fresh.size() && old.size() == 1 && old.front()->status.standing == Standing::Active;
  if (record.roll.like != 0 && !at_its_end) return false;
  return step(record, RollStep::Fail, "its new members could not be made active on " + nodes);
}

// By the mean of the new copies that are ready.
bool Planning::judge_gates(const WorkloadRecord& record, const Placements& fresh) {
  if (beside_.readings == nullptr || !is_gated(record)) return false;
  const UpdateSpec& update = update_of(record.spec);
  for (const Gate& gate : update.gates) {
    double sum = 0;
    double count = 0;
    for (const Placement* copy : fresh) {
      const Reading* read = beside_.readings->of(*copy, gate.measure);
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
        nodes_.cut_off.contains(copy->node))
      continue;
    std::string lacks = gate_without_data(record, *copy);
    if (lacks.empty()) continue;
    const WallTime until =
        std::max({since(copy->ready_at), since(record.roll.progress_at), beside_.began}) +
        in_ms(std::max(kGatePatience, update.min_ready));
    if (at_ >= until) return step(record, RollStep::LackData, std::move(lacks));
    look_again(until);
  }
  return false;
}

std::string Planning::gate_without_data(const WorkloadRecord& record, const Placement& copy) const {
  if (beside_.readings == nullptr || !is_gated(record) || done(copy)) return "";
  for (const Gate& gate : update_of(record.spec).gates) {
    const Reading* read = beside_.readings->of(copy, gate.measure);
    if (gate.measure.kind == MeasureKind::Prometheus) {  // one copy's agent asks for all
      for (const Placement* other : occupancy_.copies_of(record.spec.name)) {
        if (read == nullptr && is_new(record, *other))
          read = beside_.readings->of(*other, gate.measure);
      }
    }
    if (read != nullptr && read->problem.empty()) continue;
    return "gate " + to_text(gate.measure) + " has no data of " + instance_text(copy) +
           (read == nullptr ? "" : ": " + read->problem);
  }
  return "";
}

bool Planning::note_healthy(const WorkloadRecord& record, const Placements& fresh) {
  const Duration min_ready = update_of(record.spec).min_ready;
  bool progress = false;
  for (const Placement* copy : fresh) {
    const bool well = copy->status.phase == Phase::Ready || succeeded(*copy);
    const bool heard =
        !beside_.unheard.contains(copy->node) && !beside_.suspected.contains(copy->node);
    if (copy->proof == Proof::Healthy || !well || !heard || copy->turn != copy->status.files.turn)
      continue;
    WallTime due = since(copy->ready_at) + in_ms(min_ready);
    // The coordinator before would have noted that: its clock was another, or nobody has watched.
    if (due + kElectedWithin < beside_.began) due = beside_.began + in_ms(min_ready);
    if (at_ < due && !done(*copy)) {
      look_again(due);
      if (!record.roll.awaits)
        wait(record, instance_text(*copy) + " is healthy when it has been ready for " +
                         duration_text(min_ready));
    } else if (std::string lacks = gate_without_data(record, *copy); !lacks.empty()) {
      wait(record, std::move(lacks));
    } else {
      progress = progress || copy->proof == Proof::None;
      decide(NoteHealthy{record.spec.name, record.revision, copy->instance}, {copy});
    }
  }
  return progress;
}

// What is left on a node that is away, takes nothing new or has refused it follows when it can.
void Planning::conclude(const WorkloadRecord& record) {
  const Roll& roll = record.roll;
  // A revert that has failed is over all the same when all is well again.
  const bool may = roll.pause == Pause::No || (roll.pause == Pause::Failed && roll.like != 0);
  const bool everywhere = record.spec.on_every_node;
  const Copies& copies = copies_of(record);
  bool whole =
      may && roll.stage == Stage::All && beside_.version >= kRolloutsSince && copies.moving.empty();
  bool served = !has_active(record.spec) || wanted_ == 0;
  std::size_t healthy = 0;
  std::string left;
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      const bool aside = everywhere
                             ? is_set_aside(record, *copy)
                             : (some == &copies.current && nodes_.cut_off.contains(copy->node)) ||
                                   (stuck_ && copy->node == roll.refused_on);
      const bool good = is_new(record, *copy) && copy->proof == Proof::Healthy;
      healthy += good;
      served = served || copy->status.standing == Standing::Active;
      whole = whole && (good || aside);
      if (!good) left = ", but for " + instance_text(*copy);
    }
  }
  if (whole && served && !(record.count && wanted_ == 0) &&
      (healthy >= wanted_ || (healthy != 0 && copies.stopping.empty()))) {
    step(record, RollStep::Finish, std::move(left));
  } else {
    wait(record, "its roll-out goes on");
  }
}

}  // namespace muster::failover
