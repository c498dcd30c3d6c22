// Applies the commands for active members, node maintenance and the mass-failure brake.
#include "failover/state/commands_failover.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/legacy_texts.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr Duration kDrainMax = std::chrono::hours(24 * 30);
constexpr std::size_t kBrakeCommentBytesMax = 1024;

Result<std::string> activate_member(Applying& applying, InstanceId instance,
                                    const std::string& reason, std::vector<std::string> grounds) {
  ClusterState& state = applying.state();
  Placement& chosen = state.placements[instance];
  std::string replaces;
  NodeName lost_node;
  for (const Placement* other : placements_of(state, chosen.workload)) {
    if (!other->active) continue;
    replaces = std::to_string(other->instance);
    if (other->lost || !state.nodes.contains(other->node)) lost_node = other->node;
  }
  edit_placements(
      state, placements_of(state, chosen.workload),
      [](const Placement& other) { return other.active; },
      [&](Placement& other) {
        other.active = false;
        other.hands_over = is_planned_move(state, other);
      });
  chosen.hands_over = chosen.is_release_waived = false;
  chosen.active = true;
  chosen.token = state.next_token++;
  if (chosen.promisers) {  // Promises were withheld only from its previous token.
    for (Promiser& one : chosen.promisers->members) {
      if (one.state == Promiser::State::Withheld) one.state = Promiser::State::Leaving;
    }
  }
  return applying.events().announce(
      "activated", chosen, {{"reason", reason}, {"replaces", replaces}, {"lost_node", lost_node}},
      std::move(grounds));
}

}  // namespace

bool is_planned_move(const ClusterState& state, const Placement& holder) {
  const auto node = state.nodes.find(holder.node);
  const auto record = state.workloads.find(holder.workload);
  if (!holder.status.owes_release || holder.status.phase != Phase::Ready || holder.lost ||
      node == state.nodes.end() || record == state.workloads.end())
    return false;
  const WorkloadSpec& spec = spec_of(record->second, holder.revision);
  // A wrong hook must not call off the rollout that corrects it.
  return (holder.exclusive || holder.status.standing == Standing::Active) &&
         link_condition(node->second, spec) == nullptr &&
         spec.on_release == record->second.spec.on_release &&
         (state.version < kRelease0_13 || !spec.group || !record->second.spec.group ||
          spec.group->demote == record->second.spec.group->demote);
}

void note_release(Applying& applying, InstanceId instance, const InstanceStatus& before) {
  ClusterState& state = applying.state();
  const ClusterState& known = state;
  if (!before.owes_release &&
      before.release_failure == known.placements.at(instance).status.release_failure)
    return;
  // After a promotion that has failed there may be nothing to undo, and the group needs a holder.
  if (const Placement& one = known.placements.at(instance);
      one.status.standing == Standing::Unfit && known.workloads.contains(one.workload)) {
    waive_releases(state, std::string(one.workload),
                   [&](const Placement& other) { return other.instance == instance; });
  }
  const Placement holder = known.placements.at(instance);
  const std::string& failure = holder.status.release_failure;
  const auto record = known.workloads.find(holder.workload);
  // A late onRelease that calls a cloud's API always fails, and the successor has the address.
  const bool is_expected = holder.is_release_waived && record != known.workloads.end() &&
                           !record->second.spec.on_release.empty();
  const bool has_failed = !failure.empty() && before.release_failure.empty() && !is_expected;
  if (holder.is_release_waived && !holder.status.owes_release)
    state.placements[instance].is_release_waived = false;
  if (record == known.workloads.end()) {
    if (has_failed) applying.events().announce("on-release-failed", holder, {{"reason", failure}});
    return;
  }
  if (!has_failed && holder.status.owes_release) return;
  state.placements[instance].hands_over = false;
  if (!has_failed) {
    const BoxedOptional<FailedRelease>& last = record->second.failed_release;
    if (failure.empty() && last && last->node == holder.node)
      state.workloads[holder.workload].failed_release.reset();
    return;
  }
  // A successor that has begun, because this node was out of reach, goes on.
  std::vector<InstanceId> waiting;
  bool called_off = !holder.is_release_waived &&
                    (holder.hands_over || returns_after_crash(record->second.spec, known.version));
  for (const Placement* one : placements_of(known, holder.workload)) {
    if (!one->leased() || one->wanted == Wanted::Stop || one->node == holder.node) continue;
    waiting.push_back(one->instance);
    if (one->exclusive ? one->status.pid != 0 : one->status.standing != Standing::Standby)
      called_off = false;
  }
  state.workloads[holder.workload].failed_release =
      FailedRelease{holder.node, applying.at(), failure, called_off};
  applying.events().announce("on-release-failed", holder,
                             {{"reason", failure}, {"called_off", called_off ? "true" : ""}});
  for (const InstanceId id : called_off ? waiting : std::vector<InstanceId>()) {
    state.placements[id].active = false;
    if (state.placements[id].exclusive)
      CHECK(applying(StopInstance{id, "onRelease has failed on " + holder.node, Cause::Surplus})
                .has_value());
  }
}

void waive_releases(ClusterState& state, const std::string& workload,
                    const std::function<bool(const Placement&)>& is_meant) {
  if (state.version < kRelease0_13 ||
      std::as_const(state).workloads.at(workload).spec.await_release == true)
    return;
  edit_placements(
      state, placements_of(state, workload),
      [&](const Placement& one) {
        return one.status.owes_release && !one.is_release_waived && is_meant(one);
      },
      [](Placement& one) { one.is_release_waived = true; });
}

void add_setback(const Applying& applying, Setbacks& setbacks, Setback setback) {
  setback.at = applying.at();
  setbacks.push_back(applying.events().is_typed() ? setback : Setback{applying.at(), setback.what});
  if (setbacks.size() > kSetbacksMax) setbacks.erase(0);
}

// All instances that move because of the same node failure count as one move.
void count_move(Applying& applying, const Placement& placement) {
  ClusterState& state = applying.state();
  const auto before = state.placements.find(placement.replaces);
  if (before == state.placements.end()) return;
  const auto node = state.nodes.find(before->second.node);
  if (node == state.nodes.end()) return;
  const bool failed = node->second.state == NodeState::Failed;
  // For a group, the change of the active member is counted instead.
  if ((!failed && !node->second.cut_off) || before->second.active) return;
  Setbacks& setbacks = state.workloads[placement.workload].setbacks;
  const bool counted =
      failed && std::any_of(setbacks.begin(), setbacks.end(), [&](const auto& one) {
        const bool same = (!one.failover && one.moved_off == node->first) ||
                          is_legacy_move_off(one.what, node->first);
        return same && one.at >= node->second.since;
      });
  if (!counted)
    add_setback(applying, setbacks, {.what = "moved off " + node->first, .moved_off = node->first});
}

// Ensures that the only instance that may take the lease is the one with the highest fencing token.
void stop_other_instances(Applying& applying, const Placement& placement, Cause cause) {
  std::vector<InstanceId> others;
  for (const Placement* other : placements_of(applying.state(), placement.workload)) {
    if (other->wanted == Wanted::Run) others.push_back(other->instance);
  }
  for (const InstanceId id : others) {
    const Result<std::string> stopped = applying(StopInstance{
        id, "it is exclusive, and instance " + std::to_string(placement.instance) + " follows it",
        cause});
    CHECK(stopped.has_value());
  }
}

Applying::Said Applying::operator()(const Activate& c) {
  const ClusterState& state = state_;
  const auto found = state.placements.find(c.instance);
  if (found == state.placements.end()) return gone(c.instance);
  const Placement placement = found->second;
  if (!state.workloads.contains(placement.workload)) return no_workload(placement.workload);
  if (placement.active) return unchanged(about(placement) + " is the active one already");
  if (placement.lease == Duration{0} || placement.exclusive || placement.lost ||
      placement.wanted == Wanted::Stop) {
    return fail(Code::Conflict, about(placement) + " cannot be made active");
  }
  if (c.forced) {
    Setback setback{.what = "failed over to " + placement.node + ": " + c.reason, .failover = true};
    for (const Placement* other : placements_of(state, placement.workload)) {
      if (other->active) setback.moved_off = other->node;
    }
    add_setback(*this, state_.workloads[placement.workload].setbacks, std::move(setback));
  }
  return activate_member(*this, c.instance, c.reason, c.grounds);
}

Applying::Said Applying::operator()(const SwitchOver& c) {
  const ClusterState& state = state_;
  const auto record = state.workloads.find(c.workload);
  if (record == state.workloads.end()) return no_workload(c.workload);
  const WorkloadSpec& spec = record->second.spec;
  const auto refuse = [](const std::string& why) {
    return fail(Code::Conflict, why + ": nothing was changed");
  };
  if (!has_active(spec)) return refuse(c.workload + " has no standbys");
  if (record->second.unmanaged) return refuse(c.workload + " is not managed");
  const auto node = state.nodes.find(c.node);
  if (node == state.nodes.end()) return no_node(c.node);
  if (node->second.vacates() || node->second.cut_off) {
    return refuse(c.node + (node->second.cut_off ? " is not registered" : " is being vacated"));
  }
  if (spec.group && spec.group->failback && spec.group->prefer != c.node) {
    return refuse("group.failback would take " + c.workload + " back to " + spec.group->prefer);
  }
  for (const auto& [id, placement] : state.placements) {
    if (placement.workload != c.workload || placement.node != c.node) continue;
    if (placement.lost || placement.wanted == Wanted::Stop) continue;
    if (placement.lease == Duration{0} || placement.exclusive)
      continue;  // its revision has no standbys
    if (placement.active && placement.status.standing != Standing::Active) {
      return unchanged(about(placement) + " is chosen, but not active yet: `muster workloads " +
                       c.workload + "` says why");
    }
    if (placement.active) return unchanged(about(placement) + " is the active one already");
    if (placement.status.phase != Phase::Ready || placement.status.standing != Standing::Standby) {
      return refuse(about(placement) + " is no ready standby");
    }
    const Callback back = callback_of(state, record->second, at_);
    const bool is_back =
        std::ranges::any_of(placements_of(state, c.workload), [](const Placement* one) {
          return one->active && one->status.standing == Standing::Active;
        });
    if (!back.node.empty() && back.node != c.node && (back.is_required || !is_back))
      return refuse(release_hook_of(spec) + " has failed on " + back.node +
                    ", which is not active again yet");
    const InstanceId chosen = id;
    if (record->second.failed_release)
      state_.workloads[c.workload].failed_release->called_off = false;
    return activate_member(*this, chosen, "asked for", {});
  }
  return refuse(c.workload + " has no copy on " + c.node);
}

Applying::Said Applying::operator()(const SetPromisers& c) {
  const auto found = std::as_const(state_).placements.find(c.instance);
  if (found == state_.placements.end()) return gone(c.instance);
  if (found->second.token != c.token)
    return fail(Code::Conflict, about(found->second) + " has another token by now");
  state_.placements[c.instance].promisers = c.promisers;
  return "recorded";
}

Applying::Said Applying::operator()(const SetFencing& c) {
  Placement* placement = state_.placements.edit(c.instance);
  if (placement == nullptr) return gone(c.instance);
  if (placement->fencing.is_off() != c.is_off) ++placement->fencing.switches;
  return "recorded";
}

// A promoted instance got its lease only after the failsafe mode of all earlier holders had ended,
// and that end is permanent. But replicas that only share a floating IP may get the lease without
// that proof.
void end_earlier_failsafe(ClusterState& state, InstanceId instance, std::uint64_t token) {
  const Placement successor = state.placements.at(instance);
  const auto record = state.workloads.find(successor.workload);
  const bool is_new = state.version >= kRelease0_11;
  if (is_new && (!successor.active || successor.status.paused)) return;
  const bool may_lack_proof =
      is_new && (record == state.workloads.end() || successor.wanted == Wanted::Stop ||
                 only_shares_address(spec_of(record->second, successor.revision)));
  // Its lease may be unproven, and the evidence newer than a lease.
  if (may_lack_proof && state.version >= kRelease0_12 &&
      successor.status.standing != Standing::Active)
    return;
  const auto is_fenced = [&](const Placement& holder) {
    return holder.promisers && std::ranges::any_of(holder.promisers->members, [&](const auto& one) {
             return one.state == Promiser::State::Withheld ||
                    (one.is_required() && one.instance == instance);
           });
  };
  edit_placements(
      state, placements_of(state, successor.workload),
      [&](const Placement& one) {
        return one.status.newest_peer != 0 && one.token < token &&
               (!may_lack_proof || is_fenced(one));
      },
      [](Placement& one) { one.status.newest_peer = 0; });
}

Applying::Said Applying::operator()(const MaintainNode& c) {
  if (!std::as_const(state_).nodes.contains(c.node)) return no_node(c.node);
  const bool drains = c.mode == Maintenance::Draining;
  if (drains && (c.deadline <= Duration{0} || c.deadline > kDrainMax)) {
    return fail(Code::InvalidArgument, "a drain's deadline is more than 0s and at most 720h");
  }
  NodeRecord& record = state_.nodes[c.node];
  const char* kind = drains                            ? "node-draining"
                     : c.mode == Maintenance::Cordoned ? "node-cordoned"
                                                       : "node-uncordoned";
  if (record.maintenance == c.mode && !drains)
    return unchanged(EventWriter::answer(kind, {"node", c.node}));
  // The operator has requested the drain again, so every standby and onRelease get another try.
  if (drains && keeps_conditions()) {
    for (const Placement* placement : placements_on(state_, c.node)) {
      const auto workload = std::as_const(state_).workloads.find(placement->workload);
      if (workload != state_.workloads.end() && workload->second.failed_release &&
          workload->second.failed_release->node == c.node)
        state_.workloads[placement->workload].failed_release->called_off = false;
      if (!placement->active) continue;
      edit_placements(
          state_, placements_of(state_, placement->workload),
          [](const Placement& one) { return !one.active && one.failed_promotions != 0; },
          [](Placement& one) { one.failed_promotions = 0; });
    }
  }
  record.maintenance = c.mode;
  if (!drains) {
    record.marks.successor.clear();
    record.marks.removed = false;
  }
  record.drain_by =
      drains ? at_ + std::chrono::ceil<std::chrono::milliseconds>(c.deadline) : WallTime{};
  return events_.announce(kind, {"node", c.node},
                          {{"timeout", drains ? duration_text(c.deadline) : ""}});
}

Applying::Said Applying::operator()(const ManageWorkload& c) {
  WorkloadRecord* record = state_.workloads.edit(c.name);
  if (record == nullptr) return no_workload(c.name);
  const char* kind = c.managed ? "workload-managed" : "workload-unmanaged";
  if (std::exchange(record->unmanaged, !c.managed) == !c.managed)
    return unchanged(EventWriter::answer(kind, {"workload", c.name}));
  if (record->roll.open()) record->roll.progress_at = at_;
  return events_.announce(kind, {"workload", c.name});
}

Applying::Said Applying::operator()(const SetBrake& c) {
  if (c.nodes.empty() != state_.brake.has_value()) return "the brake is so already";
  state_.brake = c.nodes.empty() ? std::nullopt : std::optional(Brake{at_, c.nodes});
  return events_.announce(state_.brake ? "brake-engaged" : "brake-lifted", {},
                          {{"reason", c.reason}});
}

Applying::Said Applying::operator()(const ReleaseBrake& c) {
  if (Status ok = check_comment("the comment", c.comment, kBrakeCommentBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  if (!state_.brake) return fail(Code::Conflict, "the brake is not engaged: nothing was changed");
  state_.brake.reset();
  state_.brake_released = at_;
  return events_.announce("brake-released", {}, {{"comment", c.comment}}) +
         ": the work of failed nodes is moved";
}

Applying::Said Applying::operator()(const Acknowledge& c) {
  const bool node = c.workload.empty();
  const ClusterState& state = state_;
  if (node && !state.nodes.contains(c.node)) return no_node(c.node);
  if (!node && !state.workloads.contains(c.workload)) return no_workload(c.workload);
  const std::size_t count =
      std::exchange(node ? state_.nodes[c.node].setbacks : state_.workloads[c.workload].setbacks,
                    {})
          .size() +
      (node ? std::exchange(state_.nodes[c.node].lost_work, {}).size()
            : std::exchange(state_.workloads[c.workload].failed_release, {}).has_value());
  if (!node) {
    waive_releases(state_, c.workload,
                   [](const Placement& one) { return !one.status.release_failure.empty(); });
  }
  const std::string& name = node ? c.node : c.workload;
  if (count == 0) return unchanged(name + " has nothing to acknowledge");
  return events_.announce(node ? "acknowledged.node" : "acknowledged.workload",
                          {node ? "node" : "workload", name}, {{"count", std::to_string(count)}});
}

}  // namespace muster::failover
