#include "failover/assignment_tracker.h"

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

// The fields of a placement that assignment_of() reads and that can change.
auto assigned(const Placement& placement) {
  return std::make_tuple(placement.lost, placement.wanted, placement.status.phase == Phase::Done,
                         placement.token, placement.revision, placement.active, placement.released,
                         placement.exclusive, placement.lease, placement.turn, placement.index,
                         placement.permit, placement.is_release_waived, placement.fencing,
                         placement.status.newest_peer, placement.status.owes_release,
                         std::cref(placement.pins), std::cref(placement.promisers));
}

// The same for a workload.
auto assigned(const WorkloadRecord& record) {
  return std::tie(record.revision, record.unmanaged, record.spec, record.former,
                  record.image_builds);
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

std::map<NodeName, AssignmentTracker::Instances> AssignmentTracker::follow(
    const ClusterState& state) {
  copy_for_assignments(state_, before_);
  copy_for_assignments(state, state_);
  std::map<NodeName, Instances> changed;
  const bool is_first = !std::exchange(followed_, true);
  std::set<std::string> whole;  // workloads whose instances are all affected
  std::set<std::string> peers;  // workloads whose leased instances and group members are affected
  const auto concerns_peers = [&](const Placement& placement) { peers.insert(placement.workload); };
  state.placements.changes_since(before_.placements, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    if (was != nullptr && is != nullptr && assigned(was->second) == assigned(is->second)) return;
    const Placement& placement = (is != nullptr ? is : was)->second;
    if (was != nullptr) leased_.erase({placement.workload, placement.instance});
    if (is != nullptr && placement.lease != Duration{0})
      leased_.insert({placement.workload, placement.instance});
    if (is_first) return;
    changed[placement.node].insert(placement.instance);
    concerns_peers(placement);
  });
  if (is_first) return changed;
  state.nodes.changes_since(before_.nodes, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    for (const Placement* placement : placements_on(state, (is != nullptr ? is : was)->first))
      concerns_peers(*placement);
  });
  state.workloads.changes_since(before_.workloads, [&](const auto* was, const auto* is) {
    CHECK(was != nullptr || is != nullptr);
    if (was == nullptr || is == nullptr || assigned(was->second) != assigned(is->second))
      whole.insert((is != nullptr ? is : was)->first);
  });
  if (before_.version != state.version) {
    for (const auto& [instance, placement] : state.placements) concerns_peers(placement);
  }
  for (const std::string& workload : whole) {
    for (const Placement* placement : placements_of(state, workload))
      changed[placement->node].insert(placement->instance);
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
    for (const Placement* placement : placements_of(state, workload)) {
      if (spec_of(record->second, placement->revision).group)
        changed[placement->node].insert(placement->instance);
    }
  }
  return changed;
}

AssignmentChanges AssignmentTracker::changes_of(const Instances& instances) const {
  AssignmentChanges changes;
  for (const InstanceId instance : instances) {
    const std::optional<rpc::Assignment> was = assignment_in(before_, instance);
    std::optional<rpc::Assignment> is = assignment_in(state_, instance);
    if (is && is != was) changes.items.push_back(std::move(*is));
    if (was && !is) changes.removed.push_back({instance});
  }
  return changes;
}

std::vector<rpc::Assignment> AssignmentTracker::of(const NodeName& node) const {
  return assignments_of(state_, node);
}

}  // namespace muster::failover
