#include "failover/assigning.h"

#include <functional>
#include <tuple>
#include <utility>

#include "failover/reconcile.h"

namespace muster::failover {
namespace {

// What assignments_of() reads of a copy, and can change.
auto assigned(const Placement& copy) {
  return std::make_tuple(copy.lost, copy.wanted, copy.status.phase == Phase::Done, copy.token,
                         copy.revision, copy.active, copy.lease, copy.turn, copy.status.newest_peer,
                         std::cref(copy.pins));
}

}  // namespace

std::set<NodeName> Assigning::follow(const ClusterState& state) {
  std::set<NodeName> nodes;
  std::set<std::string> workloads;  // all of whose copies are concerned
  const auto concerns = [&](const Placement& copy) {
    nodes.insert(copy.node);
    const auto record = state.workloads.find(copy.workload);
    if (record == state.workloads.end()) return;
    // Instances that take turns know of each other, whatever their revisions.
    if (has_active(record->second.spec) || !record->second.former.empty())
      workloads.insert(copy.workload);
  };
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was != nullptr && is != nullptr && assigned(was->second) == assigned(is->second)) return;
    if (const auto* copy = is != nullptr ? is : was) concerns(copy->second);
  });
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    const NodeName& name = (is != nullptr ? is : was)->first;
    nodes.insert(name);
    for (const Placement* copy : placements_on(state, name)) concerns(*copy);
  });
  // Without earlier instances all that there are have been counted above.
  if (state_.placements.empty()) state_.workloads = state.workloads;
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    workloads.insert((is != nullptr ? is : was)->first);
  });
  if (std::exchange(state_.version, state.version) != state.version) {
    for (const auto& [name, node] : state.nodes) nodes.insert(name);
  }
  for (const std::string& workload : workloads) {
    for (const Placement* copy : placements_of(state, workload)) nodes.insert(copy->node);
  }
  state_.placements = state.placements;
  state_.instance_index = state.instance_index;
  state_.nodes = state.nodes;
  state_.workloads = state.workloads;
  return nodes;
}

std::vector<rpc::Assignment> Assigning::of(const NodeName& node) const {
  return assignments_of(state_, node);
}

}  // namespace muster::failover
