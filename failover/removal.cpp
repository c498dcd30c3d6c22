#include "failover/removal.h"

#include <algorithm>

#include "failover/leases/promisers.h"
#include "failover/placement/plan.h"

namespace muster::failover {
namespace {

constexpr std::chrono::minutes kLeavesWithin{2};

// Instances with `on: every node` do not count, because they stop when the agent leaves.
bool is_drained(const ClusterState& state, const NodeName& node) {
  return std::ranges::none_of(placements_on(state, node), [&](const Placement* one) {
    if (one->lost || one->status.phase == Phase::Done) return false;
    const auto record = state.workloads.find(one->workload);
    return record == state.workloads.end() || !record->second.spec.on_every_node || one->run != 0 ||
           one->active;
  });
}

// Returns until when the record of a node that has left must be kept. A lease holder that needed a
// promise from this node gets one lease period to report, counted from NodeRecord::since.
WallTime needed_until(const ClusterState& state, const NodeName& name, const NodeRecord& node) {
  WallTime until{};
  for (const auto& [id, holder] : state.placements) {
    if (!holder.active || !holder.promisers || !is_out_of_reach(state, holder)) continue;
    if (std::ranges::count(holder.promisers->members, name, &Promiser::node) != 0)
      until = std::max(until, node.since + in_ms(holder.lease));
  }
  return until;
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
    const bool has_left = node.state == NodeState::Left && node.since <= at;
    const WallTime needed = has_left ? needed_until(state, name, node) : WallTime{};
    if (gone && at >= needed && !has_possible_holder(state, name))
      out.commands.emplace_back(ForgetNode{name});
    const WallTime next = gone ? needed : at < node.drain_by ? node.drain_by : overdue;
    if (next > at && (out.again == WallTime{} || next < out.again)) out.again = next;
  }
  return out;
}

}  // namespace muster::failover
