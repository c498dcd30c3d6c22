#include "failover/placement/plan_draft.h"

#include <algorithm>

#include "base/model/legacy_texts.h"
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
                       !keeps_data(record) && placed.size() < record.replicas();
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

void PlanDraft::stop(const Placement& placement, std::string why) {
  decide(StopInstance{placement.instance, std::move(why)}, {&placement});
}

void PlanDraft::wait(const WorkloadRecord& record, std::string why) {
  unsettled_ = true;
  out_.waits.emplace(record.spec.name, std::move(why));
}

void PlanDraft::replan_at(WallTime at) {
  unsettled_ = true;
  only_waits_ = false;
  if (at > at_) out_.wake_at(at);
}

const InstanceSets& PlanDraft::instances_of(const WorkloadRecord& record) {
  if (!instances_) instances_ = classify(occupancy_.instances_of(record.spec.name), record, nodes_);
  return *instances_;
}

// Even if no rule has anything to do, an instance may still be starting or stopping.
void PlanDraft::watch(const WorkloadRecord& record) {
  if (out_.waits.contains(record.spec.name)) return;
  const InstanceSets& instances = instances_of(record);
  for (const Placement* placement : instances.current) {
    if (placement->status.phase != Phase::Ready && !succeeded(*placement)) {
      return wait(record, instance_status_text(*placement));
    }
  }
  if (!instances.stopping.empty()) wait(record, instance_status_text(*instances.stopping.front()));
}

void PlanDraft::displace(const Placement& placement, std::string why) {
  nodes_.displaced.emplace(placement.instance, std::move(why));
  instances_.reset();
}

void PlanDraft::set_aside(const Placement& hidden, const Placement& second) {
  nodes_.hidden.insert(hidden.instance);
  nodes_.seconds.emplace(second.instance, second.replaces);
  instances_.reset();
}

void PlanDraft::evict(const Placement& placement, std::string why) {
  evicted_.emplace(placement.instance, std::move(why));
  affected_.push_back(placement.workload);
}

void PlanDraft::unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons) {
  const std::string& name = record.spec.name;
  stuck_ = true;
  wait(record, std::string(kNoNodeCanTakeIt));
  if (reasons.empty()) reasons.emplace_back("no node is registered");
  const auto known = scratch_.unplaceable.find(name);
  if (known != scratch_.unplaceable.end() && known->second == reasons) return;
  decide(MarkUnplaceable{name, std::move(reasons)});
}

void PlanDraft::placeable(const std::string& name) {
  if (scratch_.unplaceable.contains(name)) decide(MarkUnplaceable{name, {}});
}

WallTime PlanDraft::since(WallTime at) const {
  if (at > at_) return context_.began;
  return context_.clock_set ? std::max(at, context_.began) : at;
}

}  // namespace muster::failover
