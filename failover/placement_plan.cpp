// The part of Planning that takes the workloads in turn, and keeps its decisions.
#include <algorithm>
#include <utility>

#include "failover/actives.h"
#include "failover/feasibility.h"
#include "failover/placement_planning.h"
#include "failover/state/commands.h"

namespace muster::failover {

Planning::Planning(ClusterState state, WallTime at, const Circumstances& beside)
    : before_(std::move(state)),
      state_(before_),
      occupancy_(before_),
      at_(at),
      beside_(beside),
      braking_(braking(before_, at, beside)) {
  state_.placements.clear();
  for (const auto& [name, node] : before_.nodes) {
    if (node.vacates()) nodes_.vacated.insert(name);
    if (node.cut_off) nodes_.cut_off.insert(name);
    if (flapping_until(node.setbacks, beside.brakes, at) > at) occupancy_.distrust(name);
  }
}

Plan Planning::run() {
  if (braking_.change) decide(*braking_.change);
  look_again(braking_.again);
  take_stock();
  // By priority; of equals first who has made room for its own next copy, or another would take it.
  std::vector<const WorkloadRecord*> first;
  for (const std::string& name : made_room_) first.push_back(&before_.workloads.at(name));
  for (const auto& [name, priority] : occupancy_.priorities()) {
    const std::string key(name);
    if (!made_room_.contains(key)) first.push_back(&before_.workloads.at(key));
  }
  std::stable_sort(first.begin(), first.end(), [](const auto* a, const auto* b) {
    return a->spec.priority > b->spec.priority;
  });
  for (const WorkloadRecord* record : first) plan_for(*record);
  for (const auto& [name, record] : before_.workloads) {
    if (record.spec.priority == 0 && !made_room_.contains(name)) plan_for(record);
  }
  return std::move(out_);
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
  if (!record.spec.on_every_node) fill(record);
  const std::string inactive = activate(record);
  if (record.spec.on_every_node) {
    cover_nodes(record);
  } else {
    vacate(record);
    roll(record);
    trim(record);
  }
  watch(record);
  if (inactive.empty()) return;
  std::string& why = out_.waits[name];
  why = why.empty() || why == inactive ? inactive : inactive + "; " + why;
}

bool Planning::decide(CommandBody body, const Placements& changes) {
  auto& about = state_.placements.edit();
  for (const Placement* copy : changes) about.emplace(copy->instance, *copy);
  for (const auto& [id, copy] : about) occupancy_.remove(copy);
  Command command{std::move(body), at_, {}};
  const bool fits = apply(state_, state_.index, command).has_value();
  if (fits) out_.commands.push_back(std::move(command.body));
  for (auto& [id, copy] : about) occupancy_.add(changed_.emplace_back(std::move(copy)));
  about.clear();
  copies_.reset();
  return fits;
}

void Planning::stop(const Placement& copy, std::string why) {
  decide(StopInstance{copy.instance, std::move(why)}, {&copy});
}

void Planning::wait(const WorkloadRecord& record, std::string why) {
  out_.waits.emplace(record.spec.name, std::move(why));
}

void Planning::look_again(WallTime at) {
  if (at > at_ && (out_.again == WallTime{} || at < out_.again)) out_.again = at;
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

void Planning::take_stock() {
  for (const auto& [id, placement] : before_.placements) {
    if (placement.replaces != 0) count_move(placement.placed_at);
    if (!placement.lost && placement.wanted == Wanted::Run) continue;  // its node is alive
    const auto node = state_.nodes.find(placement.node);
    const bool left = node == state_.nodes.end() || node->second.state == NodeState::Left;
    const bool over = placement.status.phase == Phase::Stopped || done(placement);
    if (left && !(done(placement) && placement.wanted == Wanted::Run)) {
      decide(ForgetInstance{id, "its node left"}, {&placement});
    } else if (placement.wanted == Wanted::Stop && over) {
      decide(ForgetInstance{id, placement.status.failed ? "it had failed" : "stopped"},
             {&placement});
      if (placement.lease != Duration{0}) ended_on_[placement.workload] = placement.node;
      const auto record = before_.workloads.find(placement.workload);
      if (record != before_.workloads.end() && record->second.revision != placement.revision) {
        made_room_.insert(placement.workload);
      }
    }
  }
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
  if (spec.replicas == 0 && !spec.on_every_node) return "";
  const Placements& copies = occupancy_.copies_of(spec.name);
  Succession next = succession(before_, record, copies);
  if (!next.activate) return std::move(next.wait);
  Activate& wanted = *next.activate;
  for (const Placement* copy : copies) {
    if (!copy->active || !wanted.forced) continue;
    const std::string why = why_not_replaced(record, *copy);
    if (why.empty()) break;
    wait(record, why);
    return wanted.reason + ", and no standby takes over";
  }
  // Its Setback is of no use here, and would cost a copy of all workloads.
  if (decide(Activate{wanted.instance, wanted.reason}, copies)) {
    out_.commands.back() = std::move(wanted);
  }
  return std::move(next.wait);
}

std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec) {
  if (!spec.on_every_node) return spec.replicas;
  return static_cast<std::uint32_t>(
      std::count_if(state.nodes.begin(), state.nodes.end(),
                    [&](const auto& node) { return ever_fits(node.second, spec); }));
}

Plan plan(ClusterState state, WallTime at, const Circumstances& beside) {
  return Planning(std::move(state), at, beside).run();
}

}  // namespace muster::failover
