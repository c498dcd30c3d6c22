#include "failover/placement/plan_draft.h"

#include <algorithm>

#include "failover/placement/instance_numbers.h"
#include "failover/state/commands.h"
#include "failover/state/revisions.h"

namespace muster::failover {

PlanDraft::PlanDraft(const ClusterState& state, WallTime at, const Circumstances& beside,
                     Occupancy& occupancy)
    : before_(state), scratch_(state), occupancy_(occupancy), at_(at), beside_(beside) {
  scratch_.placements.clear();
  scratch_.instance_index = {};
  scratch_.instance_index.kept = false;
  scratch_.decisions.clear();
  for (const NodeRecord* node : occupancy_.closed()) {
    if (node->vacates()) nodes_.vacated.insert(node->info.name);
    if (node->cut_off) nodes_.cut_off.insert(node->info.name);
  }
  occupancy_.distrust_flapping(beside.brakes, at);
  occupancy_.distrust_silent(beside.silent);
  occupancy_.set_version(beside.version);
}

void PlanDraft::begin_workload(const WorkloadRecord& record) {
  in_hand_ = &record;
  considered_before_ = occupancy_.considered();
  nodes_.ousted.clear();
  nodes_.returns_to.clear();
  nodes_.seconds.clear();
  refusal_.reset();
  copies_.reset();
  unsettled_ = false;
  only_waits_ = true;
  stuck_ = false;
}

void PlanDraft::complete(PlaceInstance& place) const {
  const WorkloadRecord& record = before_.workloads.at(place.workload);
  const WorkloadSpec& spec = spec_of(record, place.revision);
  place.ports = spec.named_ports;
  for (NamedPort& one : place.ports) {
    if (one.port != 0) continue;
    // Far apart, so that the next instance does not begin at a port that this one has just had.
    const auto turn = scratch_.next_instance * place.ports.size();
    one.port = occupancy_.free_port(place.node, turn, place.ports);
  }
  if (spec.auto_port) {
    place.port = place.ports.empty() ? occupancy_.free_port(place.node, scratch_.next_instance)
                                     : place.ports.front().port;
  }
  if (beside_.version >= kSitesSince)
    place.index = next_index(record, occupancy_.copies_of(place.workload), place);
}

bool PlanDraft::decide(CommandBody body, const Placements& changes) {
  auto* const place = get_if<PlaceInstance>(&body);
  if (place != nullptr) complete(*place);
  const bool only_adds = place != nullptr && changes.empty() && in_hand_ != nullptr &&
                         place->workload == in_hand_->spec.name;
  auto& about = scratch_.placements;
  for (const Placement* copy : changes) about.put(copy->instance, *copy);
  const Placements were(changes.begin(), changes.end());  // which may be a list of occupancy_
  Command command{std::move(body), at_, {}};
  const bool fits = apply(scratch_, scratch_.index, command).has_value();
  if (fits) out_.commands.push_back(std::move(command.body));
  const std::size_t considered =
      occupancy_.considered() - std::exchange(considered_before_, occupancy_.considered());
  if (fits && place != nullptr) considered_for_placements_ += considered;
  for (const Placement* copy : were) {
    if (!about.contains(copy->instance)) occupancy_.suppose_gone(*copy);
    if (in_hand_ != nullptr && in_hand_->spec.name != copy->workload)
      affected_.push_back(copy->workload);
  }
  for (const auto& [id, copy] : about) occupancy_.suppose(copy);
  about.clear();
  // Nobody reads them here. One stays, or the list would begin a new chunk for the next.
  while (scratch_.decisions.size() > 1) scratch_.decisions.pop_front();
  unsettled_ = true;
  only_waits_ = false;
  if (fits && only_adds && copies_) {
    sort_into(*copies_, *occupancy_.copies_of(in_hand_->spec.name).back(), *in_hand_, nodes_);
  } else {
    copies_.reset();
  }
  return fits;
}

bool PlanDraft::is_full(bool for_failover) const {
  constexpr std::size_t kNodesPerCommand = 250;
  const std::size_t work = out_.commands.size() + considered_for_placements_ / kNodesPerCommand;
  return work / (for_failover ? 2 : 1) >= beside_.commands_max;
}

void PlanDraft::stop(const Placement& copy, std::string why) {
  decide(StopInstance{copy.instance, std::move(why)}, {&copy});
}

void PlanDraft::wait(const WorkloadRecord& record, std::string why) {
  unsettled_ = true;
  out_.waits.emplace(record.spec.name, std::move(why));
}

void PlanDraft::look_again(WallTime at) {
  unsettled_ = true;
  only_waits_ = false;
  if (at > at_) out_.wake_at(at);
}

const Copies& PlanDraft::copies_of(const WorkloadRecord& record) {
  if (!copies_) copies_ = sorted(occupancy_.copies_of(record.spec.name), record, nodes_);
  return *copies_;
}

// What every rule is content with may still have to begin, or to end.
void PlanDraft::watch(const WorkloadRecord& record) {
  if (out_.waits.contains(record.spec.name)) return;
  const Copies& copies = copies_of(record);
  for (const Placement* copy : copies.current) {
    if (copy->status.phase != Phase::Ready && !succeeded(*copy)) {
      return wait(record, how_it_is(*copy));
    }
  }
  if (!copies.stopping.empty()) wait(record, how_it_is(*copies.stopping.front()));
}

void PlanDraft::oust(const Placement& copy, std::string why) {
  nodes_.ousted.emplace(copy.instance, std::move(why));
  copies_.reset();
}

void PlanDraft::set_aside(const Placement& second) {
  nodes_.seconds.emplace(second.instance, second.replaces);
  copies_.reset();
}

void PlanDraft::evict(const Placement& copy, std::string why) {
  evicted_.emplace(copy.instance, std::move(why));
  affected_.push_back(copy.workload);
}

void PlanDraft::unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons) {
  const std::string& name = record.spec.name;
  stuck_ = true;
  wait(record, "no node can take another instance");
  if (reasons.empty()) reasons.emplace_back("no node is registered");
  const auto known = scratch_.unplaceable.find(name);
  if (known != scratch_.unplaceable.end() && known->second == reasons) return;
  decide(MarkUnplaceable{name, std::move(reasons)});
}

void PlanDraft::placeable(const std::string& name) {
  if (scratch_.unplaceable.contains(name)) decide(MarkUnplaceable{name, {}});
}

WallTime PlanDraft::since(WallTime at) const {
  if (at > at_) return beside_.began;
  return beside_.clock_set ? std::max(at, beside_.began) : at;
}

}  // namespace muster::failover
