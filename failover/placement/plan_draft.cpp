#include "failover/placement/plan_draft.h"

#include <algorithm>

#include "base/model/legacy_texts.h"
#include "base/model/restart_escalation.h"
#include "failover/placement/instance_numbers.h"
#include "failover/state/commands.h"
#include "failover/state/revisions.h"

namespace muster::failover {

PlanDraft::PlanDraft(const ClusterState& state, WallTime at, const PlanContext& context,
                     Occupancy& occupancy)
    : before_(state), scratch_(state), occupancy_(occupancy), at_(at), context_(context) {
  scratch_.placements.clear();
  scratch_.instance_index = {};
  scratch_.instance_index.kept = false;
  scratch_.decisions.clear();
  for (const NodeRecord* node : occupancy_.closed()) {
    if (node->vacates()) nodes_.vacated.insert(node->info.name);
    if (node->cut_off) nodes_.cut_off.insert(node->info.name);
  }
  occupancy_.distrust_flapping(context.brakes, at);
  occupancy_.distrust_silent(context.silent);
}

void PlanDraft::begin_workload(const WorkloadRecord& record) {
  current_ = &record;
  considered_before_ = occupancy_.considered();
  nodes_.displaced.clear();
  nodes_.returns_to = {};
  nodes_.seconds.clear();
  nodes_.hidden.clear();
  refusal_.reset();
  instances_.reset();
  has_no_gap_ = false;
  unsettled_ = false;
  only_waits_ = true;
  stuck_ = false;
}

void PlanDraft::complete(PlaceInstance& place) {
  const WorkloadRecord& record = before_.workloads.at(place.workload);
  const WorkloadSpec& spec = spec_of(record, place.revision);
  place.ports = spec.named_ports;
  for (NamedPort& one : place.ports) {
    if (one.port != 0) continue;
    // Space the starting points, so that the next instance does not start at a port of this one.
    const auto turn = scratch_.next_instance * place.ports.size();
    one.port = occupancy_.free_port(place.node, turn, place.ports);
  }
  if (spec.auto_port) {
    place.port = place.ports.empty() ? occupancy_.free_port(place.node, scratch_.next_instance)
                                     : place.ports.front().port;
  }
  // next_index() reads all instances, which would be quadratic in a large deployment.
  const Placements& placed = occupancy_.instances_of(place.workload);
  const bool appends = !place.index && place.replaces == 0 && &record == current_ &&
                       !has_homes(record) && placed.size() < record.replicas();
  if (!place.index) {
    place.index = appends && has_no_gap_ ? static_cast<std::uint32_t>(placed.size())
                                         : next_index(record, placed, place);
  }
  has_no_gap_ = appends && !record.spec.exclusive && place.index == placed.size();
}

bool PlanDraft::decide(CommandBody body, const Placements& changes) {
  auto* const place = get_if<PlaceInstance>(&body);
  if (place != nullptr) complete(*place);
  const bool only_adds = place != nullptr && changes.empty() && current_ != nullptr &&
                         place->workload == current_->spec.name;
  auto& about = scratch_.placements;
  for (const Placement* placement : changes) about.put(placement->instance, *placement);
  // `changes` may be a list inside occupancy_, which is about to change.
  const Placements were(changes.begin(), changes.end());
  Command command{std::move(body), at_, {}};
  const bool fits = apply(scratch_, scratch_.index, command).has_value();
  if (fits) out_.commands.push_back(std::move(command.body));
  const std::size_t considered =
      occupancy_.considered() - std::exchange(considered_before_, occupancy_.considered());
  if (fits && place != nullptr) considered_for_placements_ += considered;
  for (const Placement* placement : were) {
    if (!about.contains(placement->instance)) occupancy_.suppose_gone(*placement);
    if (current_ != nullptr && current_->spec.name != placement->workload)
      affected_.push_back(placement->workload);
  }
  for (const auto& [id, placement] : about) occupancy_.suppose(placement);
  about.clear();
  // The planner does not read the decision log. One entry stays, or the list would allocate a new
  // chunk for the next.
  while (scratch_.decisions.size() > 1) scratch_.decisions.pop_front();
  unsettled_ = true;
  only_waits_ = false;
  if (fits && only_adds && instances_) {
    classify_into(*instances_, *occupancy_.instances_of(current_->spec.name).back(), *current_,
                  nodes_);
  } else {
    instances_.reset();
  }
  has_no_gap_ = has_no_gap_ && fits && only_adds;
  return fits;
}

bool PlanDraft::is_full(bool for_failover) const {
  constexpr std::size_t kNodesPerCommand = 250;
  const std::size_t work = out_.commands.size() + considered_for_placements_ / kNodesPerCommand;
  return work / (for_failover ? 2 : 1) >= context_.commands_max;
}

bool PlanDraft::act(const Placement& placement, EndCause end) {
  return may_end(action_for(before_.workloads.at(placement.workload).spec, end.cause)) &&
         decide(StopInstance{placement.instance, std::move(end.detail), end.cause}, {&placement});
}

EndCause PlanDraft::cause_of(const Placement& placement) const {
  const WorkloadRecord& record = *current_;
  const NodeRecord* node = occupancy_.node(placement.node);
  if (nodes_.vacated.contains(placement.node)) {
    return {absence_of(node, record.spec),
            placement.node + (node->leaves() ? " is leaving" : " is draining")};
  }
  if (const auto found = nodes_.displaced.find(placement.instance); found != nodes_.displaced.end())
    return found->second;
  if (given_up(record, placement) == GivenUp::There) return {Cause::GivenUp, "it was given up"};
  const Cause cause =
      nodes_.has_lost(placement) && !done(placement) ? Cause::NodeLost : Cause::NewRevision;
  return {cause, "revision " + std::to_string(record.revision) + " has replaced it"};
}

void PlanDraft::wait(std::string why) {
  unsettled_ = true;
  out_.waits.emplace(current_->spec.name, std::move(why));
}

bool PlanDraft::waits(std::string why) {
  if (why.empty()) return false;
  wait(std::move(why));
  return true;
}

bool PlanDraft::is_before(WallTime until) {
  if (at_ < until) replan_at(until);
  return at_ < until;
}

void PlanDraft::replan_at(WallTime at) {
  unsettled_ = true;
  only_waits_ = false;
  if (at > at_) out_.wake_at(at);
}

const InstanceSets& PlanDraft::instances() {
  if (!instances_) instances_ = classify(placed(), *current_, nodes_);
  return *instances_;
}

// Even if no rule has anything to do, an instance may still be starting or stopping.
void PlanDraft::watch() {
  if (out_.waits.contains(current_->spec.name)) return;
  for (const Placement* one : instances().current) {
    if (one->status.phase != Phase::Ready && !succeeded(*one))
      return wait(instance_status_text(*one));
  }
  if (!instances().stopping.empty()) wait(instance_status_text(*instances().stopping.front()));
}

void PlanDraft::displace(const Placement& placement, EndCause end) {
  if (!may_end(action_for(current_->spec, end.cause))) return;
  nodes_.displaced.emplace(placement.instance, std::move(end));
  instances_.reset();
}

void PlanDraft::set_aside(const Placement& hidden, const Placement& second) {
  nodes_.hidden.insert(hidden.instance);
  nodes_.seconds.emplace(second.instance, second.replaces);
  instances_.reset();
}

void PlanDraft::evict(const Placement& placement, EndCause end) {
  evicted_.emplace(placement.instance, std::move(end));
  affected_.push_back(placement.workload);
}

void PlanDraft::unplaceable(std::vector<std::string> reasons) {
  const std::string& name = current_->spec.name;
  stuck_ = true;
  wait(std::string(kNoNodeCanTakeIt));
  if (reasons.empty()) reasons.emplace_back("no node is registered");
  const auto known = scratch_.unplaceable.find(name);
  if (known != scratch_.unplaceable.end() && known->second == reasons) return;
  decide(MarkUnplaceable{name, std::move(reasons)});
}

void PlanDraft::placeable() {
  if (is_unplaceable(current_->spec.name)) decide(MarkUnplaceable{current_->spec.name, {}});
}

WallTime PlanDraft::since(WallTime at) const {
  if (at > at_) return context_.began;
  return context_.clock_set ? std::max(at, context_.began) : at;
}

}  // namespace muster::failover
