#include "failover/placement/brake.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/quantity.h"

namespace muster::failover {
namespace {

constexpr const char* kEngaged =
    "too many nodes have failed at once, and the brake is engaged: `muster brake release` moves "
    "their work";

// While at most one node in this many has failed, replacements do not wait for doubtful_nodes().
// After an election in a large cluster, most agents are silent for several seconds.
constexpr std::size_t kMovedUnheldOneIn = 500;

struct FailureCount {
  std::vector<NodeName> failed;
  std::set<NodeName> older;
  std::size_t alive = 0;
  WallTime first = WallTime::max();  // the time of the earliest failure

  [[nodiscard]] bool is_over(const Brakes& brakes, std::size_t more = 0) const {
    const std::size_t down = failed.size() + more;
    return down >= brakes.nodes && down * 100 > (alive + failed.size()) * brakes.percent;
  }
  [[nodiscard]] std::string text() const {
    return std::to_string(failed.size()) + " of " + std::to_string(alive + failed.size()) +
           " nodes";
  }
};

bool has_movable_work(const ClusterState& state, const NodeName& node) {
  const auto is_movable = [&](const Placement* placement) {
    const auto record = state.workloads.find(placement->workload);
    return placement->wanted == Wanted::Run && placement->status.phase != Phase::Done &&
           record != state.workloads.end() &&
           (!record->second.spec.on_every_node || has_active(record->second.spec));
  };
  // Each plan calls this for thousands of nodes, and the newest instance usually decides.
  const auto known = state.instance_index.on_node.find(node);
  if (known != state.instance_index.on_node.end() && !known->second.empty() &&
      is_movable(&state.placements.at(known->second.back())))
    return true;
  return std::ranges::any_of(placements_on(state, node), is_movable);
}

// Counts the nodes that may have gone down together with the failed nodes. Gossip suspects them one
// after another, but their heartbeats all stop at once. A node that is recorded as cut off has been
// silent for much longer.
std::size_t doubtful_nodes(const ClusterState& state, const PlanContext& context) {
  std::set<NodeName> names = context.suspected;
  names.insert(context.silent.begin(), context.silent.end());
  return static_cast<std::size_t>(std::ranges::count_if(names, [&](const NodeName& name) {
    const auto found = state.nodes.find(name);
    if (found == state.nodes.end()) return false;
    const NodeRecord& node = found->second;
    return node.state == NodeState::Alive && node.maintenance == Maintenance::None &&
           !node.shutdown_notice && (!node.cut_off || context.suspected.contains(name)) &&
           has_movable_work(state, name);
  }));
}

// With an engaged brake, all failures since it engaged count, however old. Otherwise only recent
// failures count. A failure time or release time that a wrong clock has put far ahead is ignored.
FailureCount count_failures(const ClusterState& state, const Occupancy& occupancy, WallTime at,
                            const PlanContext& context, const std::optional<Brake>& brake) {
  const auto within = std::chrono::ceil<std::chrono::milliseconds>(context.brakes.within);
  const WallTime released = state.brake_released < at + within ? state.brake_released : WallTime{};
  std::set<NodeName> first;
  if (brake) first.insert(brake->nodes.begin(), brake->nodes.end());
  FailureCount failures;
  const std::vector<const NodeRecord*> closed = occupancy.closed();
  failures.alive = state.nodes.size() - closed.size();
  for (const NodeRecord* record : closed) {
    const NodeRecord& node = *record;
    const NodeName& name = node.info.name;
    const bool counts = node.maintenance == Maintenance::None && node.info.takes_workloads;
    if (node.state == NodeState::Alive) {
      if (counts) ++failures.alive;
      continue;
    }
    const bool past = node.since < at + within;
    const bool recent = past && node.since > released && node.since > at - within;
    const bool braked = brake && ((past && node.since >= brake->since) || first.contains(name));
    if (node.state == NodeState::Left || !(recent || braked)) {
      failures.older.insert(name);
    } else if (counts && has_movable_work(state, name)) {
      failures.failed.push_back(name);
      failures.first = std::min(failures.first, node.since);
    }
  }
  return failures;
}

// Returns until when the brake waits for more of its nodes to return.
WallTime release_time(const ClusterState& state, const Brake& brake, WallTime at) {
  WallTime until{};
  for (const NodeName& name : brake.nodes) {
    const auto node = state.nodes.find(name);
    if (node == state.nodes.end() || node->second.state != NodeState::Alive) continue;
    if (node->second.since <= at) until = std::max(until, node->second.since + kBrakeReleaseDelay);
  }
  return until;
}

}  // namespace

BrakeDecision decide_brake(const ClusterState& state, const Occupancy& occupancy, WallTime at,
                           const PlanContext& context) {
  BrakeDecision out;
  const Brakes& brakes = context.brakes;
  if (state.brake) {
    FailureCount failures = count_failures(state, occupancy, at, context, state.brake);
    if (failures.is_over(brakes)) return {{}, kEngaged, std::move(failures.older)};
    const WallTime until = release_time(state, *state.brake, at);
    if (!failures.failed.empty() && at < until)
      return {{}, kEngaged, std::move(failures.older), until};
    out.change =
        SetBrake{{},
                 failures.failed.empty() ? "no node is missing any more"
                                         : "only " + failures.text() + " are still missing"};
  }
  FailureCount failures = count_failures(state, occupancy, at, context, std::nullopt);
  if (failures.is_over(brakes)) {
    std::string reason = failures.text() + " have failed within " + duration_text(brakes.within);
    return {SetBrake{std::move(failures.failed), std::move(reason)}, kEngaged,
            std::move(failures.older)};
  }
  if (failures.failed.size() > state.nodes.size() / kMovedUnheldOneIn &&
      failures.is_over(brakes, doubtful_nodes(state, context))) {
    out.why = "more nodes are suspected, and the brake engages if they fail too";
    out.older = std::move(failures.older);
    out.again = failures.first + std::chrono::ceil<std::chrono::milliseconds>(brakes.within);
  }
  return out;
}

}  // namespace muster::failover
