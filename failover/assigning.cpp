#include "failover/assigning.h"

#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "base/model/instance_index.h"
#include "failover/reconcile.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// What assignment_of() reads of a copy, and can change.
auto assigned(const Placement& copy) {
  return std::make_tuple(copy.lost, copy.wanted, copy.status.phase == Phase::Done, copy.token,
                         copy.revision, copy.active, copy.released, copy.exclusive, copy.lease,
                         copy.turn, copy.index, copy.status.newest_peer, std::cref(copy.pins),
                         std::cref(copy.promisers));
}

// Likewise of a workload.
auto assigned(const WorkloadRecord& record) {
  return std::tie(record.revision, record.unmanaged, record.spec, record.former);
}

void copy_for_assignments(const ClusterState& from, ClusterState& to) {
  to.version = from.version;
  to.placements = from.placements;
  to.instance_index = from.instance_index;
  to.nodes = from.nodes;
  to.workloads = from.workloads;
}

std::optional<rpc::Assignment> assignment_in(const ClusterState& state, InstanceId instance) {
  const auto found = state.placements.find(instance);
  return found == state.placements.end() ? std::nullopt : assignment_of(state, found->second);
}

}  // namespace

std::map<NodeName, Assigning::Instances> Assigning::follow(const ClusterState& state) {
  copy_for_assignments(state_, before_);
  copy_for_assignments(state, state_);
  std::map<NodeName, Instances> changed;
  const bool is_first = !std::exchange(followed_, true);
  std::set<std::string> whole;  // workloads whose instances are all affected
  std::set<std::string> peers;  // workloads whose leased instances and group members are affected
  const auto concerns_peers = [&](const Placement& copy) { peers.insert(copy.workload); };
  state.placements.changes_since(before_.placements, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    if (was != nullptr && is != nullptr && assigned(was->second) == assigned(is->second)) return;
    const Placement& copy = (is != nullptr ? is : was)->second;
    if (was != nullptr) leased_.erase({copy.workload, copy.instance});
    if (is != nullptr && copy.lease != Duration{0}) leased_.insert({copy.workload, copy.instance});
    if (is_first) return;
    changed[copy.node].insert(copy.instance);
    concerns_peers(copy);
  });
  if (is_first) return changed;
  state.nodes.changes_since(before_.nodes, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    for (const Placement* copy : placements_on(state, (is != nullptr ? is : was)->first))
      concerns_peers(*copy);
  });
  state.workloads.changes_since(before_.workloads, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    if (was == nullptr || is == nullptr || assigned(was->second) != assigned(is->second))
      whole.insert((is != nullptr ? is : was)->first);
  });
  if (before_.version != state.version) {
    for (const auto& [instance, copy] : state.placements) concerns_peers(copy);
  }
  for (const std::string& workload : whole) {
    for (const Placement* copy : placements_of(state, workload))
      changed[copy->node].insert(copy->instance);
  }
  for (const std::string& workload : peers) {
    // A leased instance may outlive its workload, whose name may then be used again.
    for (auto one = leased_.lower_bound({workload, 0});
         one != leased_.end() && one->first == workload; ++one)
      changed[state.placements.at(one->second).node].insert(one->second);
    const auto record = state.workloads.find(workload);
    if (record == state.workloads.end() ||
        (!has_active(record->second.spec) && record->second.former.empty()))
      continue;
    for (const Placement* copy : placements_of(state, workload)) {
      if (spec_of(record->second, copy->revision).group) changed[copy->node].insert(copy->instance);
    }
  }
  return changed;
}

AssignmentChanges Assigning::changes_of(const Instances& instances) const {
  AssignmentChanges changes;
  for (const InstanceId instance : instances) {
    const std::optional<rpc::Assignment> was = assignment_in(before_, instance);
    std::optional<rpc::Assignment> is = assignment_in(state_, instance);
    if (is && is != was) changes.items.push_back(std::move(*is));
    if (was && !is) changes.removed.push_back({instance});
  }
  return changes;
}

std::vector<rpc::Assignment> Assigning::of(const NodeName& node) const {
  return assignments_of(state_, node);
}

}  // namespace muster::failover
