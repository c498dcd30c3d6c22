#include "failover/removal.h"

#include <algorithm>

#include "failover/leases/promisers.h"

namespace muster::failover {
namespace {

constexpr std::chrono::minutes kLeavesWithin{2};

// What runs on every node ends as its agent leaves.
bool is_drained(const ClusterState& state, const NodeName& node) {
  return std::none_of(state.placements.begin(), state.placements.end(), [&](const auto& one) {
    const Placement& copy = one.second;
    if (copy.node != node || copy.lost || copy.status.phase == Phase::Done) return false;
    const auto record = state.workloads.find(copy.workload);
    return record == state.workloads.end() || !record->second.spec.on_every_node || copy.run != 0 ||
           copy.active;
  });
}

}  // namespace

Removals removals(const ClusterState& state, WallTime at) {
  Removals out;
  for (const auto& [name, node] : state.nodes) {
    if (!node.marks.removed || state.masters.contains(name)) continue;
    const bool gone = node.state != NodeState::Alive;
    const WallTime overdue = node.drain_by + kLeavesWithin;
    if (!gone && (at >= node.drain_by || is_drained(state, name))) out.dismissed.insert(name);
    if ((gone || at >= overdue) && state.certificates.contains(name))
      out.commands.emplace_back(RevokeNode{name});
    if (gone && !has_possible_holder(state, name)) out.commands.emplace_back(ForgetNode{name});
    const WallTime next = at < node.drain_by ? node.drain_by : overdue;
    if (!gone && next > at && (out.again == WallTime{} || next < out.again)) out.again = next;
  }
  return out;
}

}  // namespace muster::failover
