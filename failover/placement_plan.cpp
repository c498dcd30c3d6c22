// The part of Planning that takes the workloads in turn, and keeps its decisions.
#include <algorithm>
#include <utility>

#include "failover/actives.h"
#include "failover/feasibility.h"
#include "failover/placement_planning.h"
#include "failover/reconcile.h"
#include "failover/state/commands.h"

namespace muster::failover {

Planning::Planning(const ClusterState& state, WallTime at, const Circumstances& beside,
                   Occupancy& occupancy, Agenda& agenda)
    : before_(state),
      state_(state),
      occupancy_(occupancy),
      agenda_(agenda),
      at_(at),
      beside_(beside),
      braking_(braking(before_, occupancy, at, beside)) {
  state_.placements.clear();
  state_.instance_index = {};
  state_.instance_index.kept = false;
  state_.decisions.clear();
  for (const NodeRecord* node : occupancy_.closed()) {
    if (node->vacates()) nodes_.vacated.insert(node->info.name);
    if (node->cut_off) nodes_.cut_off.insert(node->info.name);
  }
  occupancy_.distrust_flapping(beside.brakes, at);
  occupancy_.distrust_silent(beside.silent);
  occupancy_.set_version(beside.version);
}

Plan Planning::run() {
  if (braking_.change) decide(*braking_.change);
  look_again(braking_.again);
  std::vector<const WorkloadRecord*> listed = agenda_.take();
  out_.commands.reserve(listed.size());  // each is large, and there may be thousands
  take_stock();
  // Most have no priority, and are in their order already.
  const auto others = std::stable_partition(listed.begin(), listed.end(), [&](const auto* one) {
    return one->spec.priority != 0 || made_room_.contains(one->spec.name);
  });
  std::sort(listed.begin(), others,
            [&](const auto* a, const auto* b) { return turn_of(*a) < turn_of(*b); });
  for (auto next = listed.begin(); next != listed.end() || !reopened_.empty();) {
    const bool cuts_in =
        !reopened_.empty() && (next == listed.end() || reopened_.begin()->first <= turn_of(**next));
    in_hand_ = cuts_in ? reopened_.extract(reopened_.begin()).mapped() : *next;
    if (next != listed.end() && *next == in_hand_) ++next;
    unsettled_ = false;
    if (beside_.on_workload) beside_.on_workload(in_hand_->spec.name);
    plan_for(*in_hand_);
    if (unsettled_) agenda_.keep(in_hand_->spec.name);
  }
  in_hand_ = nullptr;
  if (beside_.on_workload) beside_.on_workload({});
  if (before_.rebalancing) rebalance();
  return std::move(out_);
}

Planning::Turn Planning::turn_of(const WorkloadRecord& record) const {
  return {~record.spec.priority, !made_room_.contains(record.spec.name), record.spec.name};
}

// Only copies of a lower priority are ended for another: its turn is still to come.
void Planning::reopen(const std::string& workload) {
  if (in_hand_ != nullptr && in_hand_->spec.name == workload) return;
  const auto found = before_.workloads.find(workload);
  if (found == before_.workloads.end()) return;
  reopened_.emplace(turn_of(found->second), &found->second);
  agenda_.keep(workload);
}

// A member is replaced before another is made active: so its loss is one Setback and not two.
void Planning::plan_for(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  if (record.unmanaged) {
    return wait(record,
                "it is not managed: nothing is started, stopped or moved until `muster "
                "manage " +
                    name + "`");
  }
  copies_.reset();
  stuck_ = false;
  crowded_ = false;
  if (record.may_have_run) {
    return unplaceable(
        record,
        {"it may have run since the restored snapshot was taken: if it has not, `muster restart " +
         name + "`"});
  }
  find_ousted(record);
  if (record.spec.job) return run_job(record);
  const bool rolls = record.roll.open();
  if (rolls && judge(record)) return;
  // Of an exclusive one the lease sees to it that the old copy ends first.
  const bool surges = rolls && !record.spec.exclusive;
  if (!record.spec.on_every_node) surges ? surge(record) : fill(record);
  const std::string inactive = activate(record);
  if (record.spec.on_every_node) {
    cover_nodes(record);
  } else {
    vacate(record);
    surges ? retire(record) : roll(record);
    trim(record);
  }
  grant_turns(record);
  watch(record);
  if (rolls) conclude(record);
  if (inactive.empty()) return;
  unsettled_ = true;
  std::string& why = out_.waits[name];
  why = why.empty() || why == inactive ? inactive : inactive + "; " + why;
}

bool Planning::decide(CommandBody body, const Placements& changes) {
  auto* place = std::get_if<PlaceInstance>(&body);
  if (place != nullptr &&
      spec_of(before_.workloads.at(place->workload), place->revision).auto_port) {
    place->port = occupancy_.free_port(place->node, state_.next_instance);
  }
  auto& about = state_.placements;
  for (const Placement* copy : changes) about.put(copy->instance, *copy);
  const Placements were(changes.begin(), changes.end());  // which may be a list of occupancy_
  Command command{std::move(body), at_, {}};
  const bool fits = apply(state_, state_.index, command).has_value();
  if (fits) out_.commands.push_back(std::move(command.body));
  for (const Placement* copy : were) {
    if (!about.contains(copy->instance)) occupancy_.suppose_gone(*copy);
    if (in_hand_ != nullptr) reopen(copy->workload);
  }
  for (const auto& [id, copy] : about) occupancy_.suppose(copy);
  about.clear();
  // Nobody reads them here. One stays, or the list would begin a new chunk for the next.
  while (state_.decisions.size() > 1) state_.decisions.pop_front();
  unsettled_ = true;
  copies_.reset();
  return fits;
}

void Planning::stop(const Placement& copy, std::string why) {
  decide(StopInstance{copy.instance, std::move(why)}, {&copy});
}

void Planning::wait(const WorkloadRecord& record, std::string why) {
  unsettled_ = true;
  out_.waits.emplace(record.spec.name, std::move(why));
}

void Planning::look_again(WallTime at) {
  unsettled_ = true;
  if (at > at_) out_.wake_at(at);
}

const Copies& Planning::copies_of(const WorkloadRecord& record) {
  if (!copies_) copies_ = sorted(occupancy_.copies_of(record.spec.name), record, nodes_);
  return *copies_;
}

// What every rule is content with may still have to begin, or to end.
void Planning::watch(const WorkloadRecord& record) {
  if (out_.waits.contains(record.spec.name)) return;
  const Copies& copies = copies_of(record);
  for (const Placement* copy : copies.current) {
    if (copy->status.phase != Phase::Ready && !succeeded(*copy)) {
      return wait(record, how_it_is(*copy));
    }
  }
  if (!copies.stopping.empty()) wait(record, how_it_is(*copies.stopping.front()));
}

void Planning::find_ousted(const WorkloadRecord& record) {
  nodes_.ousted.clear();
  if (before_.version < kRolloutsSince) return;
  for (const Placement* copy : occupancy_.copies_of(record.spec.name)) {
    const auto node = before_.nodes.find(copy->node);
    if (copy->lost || done(*copy) || node == before_.nodes.end()) continue;
    if (const auto why = why_ousted(node->second, spec_of(record, copy->revision))) {
      nodes_.ousted[copy->instance] = "it may not stay there: " + *why;
    } else if (!copy->moves_to.empty()) {
      nodes_.ousted[copy->instance] = "a rebalance moves it";
    }
  }
}

void Planning::take_stock() {
  count_moves();
  std::set<std::string> changed;
  for (const InstanceId id : agenda_.departing()) {
    const Placement& placement = before_.placements.at(id);
    const auto node = state_.nodes.find(placement.node);
    const bool left = node == state_.nodes.end() || node->second.state == NodeState::Left;
    const bool over = placement.status.phase == Phase::Stopped || done(placement);
    if (left && !(done(placement) && placement.wanted == Wanted::Run)) {
      decide(ForgetInstance{id, "its node left"}, {&placement});
      changed.insert(placement.workload);
    } else if (placement.wanted == Wanted::Stop && over) {
      decide(ForgetInstance{id, placement.status.failed ? "it had failed" : "stopped"},
             {&placement});
      changed.insert(placement.workload);
      const auto record = before_.workloads.find(placement.workload);
      if (record == before_.workloads.end()) continue;
      if (record->second.revision != placement.revision) made_room_.insert(placement.workload);
      // Of the several copies before an exclusive one, chance would say which was the last.
      const bool one_of_many = record->second.spec.exclusive && !placement.exclusive;
      if (placement.lease != Duration{0} && !one_of_many)
        ended_on_[placement.workload] = placement.node;
    }
  }
  for (const std::string& workload : changed) reopen(workload);  // now that its turn is known
}

void Planning::unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons) {
  const std::string& name = record.spec.name;
  stuck_ = true;
  wait(record, "no node can take another copy");
  if (reasons.empty()) reasons.emplace_back("no node is registered");
  const auto known = state_.unplaceable.find(name);
  if (known != state_.unplaceable.end() && known->second == reasons) return;
  decide(MarkUnplaceable{name, std::move(reasons)});
}

void Planning::placeable(const std::string& name) {
  if (state_.unplaceable.contains(name)) decide(MarkUnplaceable{name, {}});
}

std::string Planning::activate(const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  if (!has_active(spec) || beside_.version < Activate::kKind.since) return "";
  if (record.replicas() == 0 && !spec.on_every_node) return "";
  const Placements& copies = occupancy_.copies_of(spec.name);
  Succession next = succession(before_, record, copies, at_);
  if (next.again != WallTime{}) look_again(next.again);
  if (!next.activate) return std::move(next.wait);
  Activate& wanted = *next.activate;
  for (const Placement* copy : copies) {
    if (!copy->active || !wanted.forced) continue;
    const std::string why = why_not_replaced(record, *copy);
    if (why.empty()) break;
    wait(record, why);
    return wanted.reason + ", and no standby takes over";
  }
  decide(std::move(wanted), copies);
  return std::move(next.wait);
}

std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec) {
  if (spec.job) return 0;
  if (!spec.on_every_node) return spec.replicas;
  return static_cast<std::uint32_t>(
      std::count_if(state.nodes.begin(), state.nodes.end(),
                    [&](const auto& node) { return ever_fits(node.second, spec); }));
}

Plan Planner::plan(const ClusterState& state, WallTime at, const Circumstances& beside) {
  occupancy_.follow(state);
  agenda_.follow(state, occupancy_, beside.version);
  return Planning(state, at, beside, occupancy_, agenda_).run();
}

Plan plan(const ClusterState& state, WallTime at, const Circumstances& beside) {
  return Planner().plan(state, at, beside);
}

}  // namespace muster::failover
