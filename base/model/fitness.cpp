#include "base/model/fitness.h"

#include <algorithm>

#include "base/model/instance_index.h"

namespace muster {
namespace {

constexpr std::chrono::minutes kAvoidedWithin{10};
constexpr std::size_t kFailuresUntilAvoided = 3;

// Setbacks that a wrong clock dated in the future do not count.
bool has_recent(const Setbacks& setbacks, std::size_t count, WallTime now) {
  if (setbacks.size() < count) return false;
  const WallTime oldest = setbacks.at(setbacks.size() - count).at;
  return oldest <= now && now < oldest + kAvoidedWithin;
}

bool keeps_failing(const NodeRecord& node, const Brakes& brakes, WallTime now) {
  return brakes.flaps != 0 && (has_recent(node.setbacks, kFailuresUntilAvoided, now) ||
                               flapping_until(node.setbacks, brakes, now) > now);
}

}  // namespace

const NodeCondition* condition_that(const NodeRecord& node, bool ConditionTraits::*consequence) {
  for (const NodeCondition& one : node.conditions) {
    if (traits_of(one.kind).*consequence) return &one;
  }
  return nullptr;
}

bool is_unhealthy(const NodeRecord& node) {
  return condition_that(node, &ConditionTraits::affects_every_workload) != nullptr;
}

const NodeCondition* link_condition(const NodeRecord& node, std::string_view interface) {
  for (const NodeCondition& one : node.conditions) {
    if (one.kind == ConditionKind::Interface && one.interface == interface) return &one;
  }
  return nullptr;
}

const NodeCondition* link_condition(const NodeRecord& node, const WorkloadSpec& spec) {
  if (node.conditions.empty()) return nullptr;
  for (const FloatingAddress& address : floating_addresses(spec)) {
    if (const NodeCondition* found = link_condition(node, address.interface)) return found;
  }
  return nullptr;
}

std::string conditions_text(const NodeConditions& conditions) {
  std::string text;
  for (const NodeCondition& one : conditions) text += (text.empty() ? "" : "; ") + one.text;
  return text;
}

const StartFailure* start_failure(const WorkloadRecord& record, std::uint64_t revision,
                                  const NodeRecord& node) {
  for (const StartFailure& one : record.start_failures) {
    if (one.node == node.info.name && one.revision == revision && one.at >= node.recovered_at)
      return &one;
  }
  return nullptr;
}

// A failure that a wrong clock dated far in the future does not count.
bool is_recent(const StartFailure& failure, WallTime now) {
  return std::chrono::abs(now - failure.at) < kStartFailureLifetime;
}

std::string start_failures_text(const WorkloadRecord& record, std::uint64_t revision) {
  constexpr std::size_t kBytesMax = 2000;
  std::string text;
  for (const StartFailure& one : record.start_failures) {
    if (one.revision != revision) continue;
    if (text.size() > kBytesMax) return text + "; and more";
    text += (text.empty() ? "" : "; ") + one.node + ": " + one.why;
  }
  return text;
}

bool is_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now) {
  return has_recent(node.lost_work, kLostWorkUntilAvoided, now) || keeps_failing(node, brakes, now);
}

std::string why_avoided(const NodeRecord& node, const Brakes& brakes, WallTime now) {
  if (has_recent(node.lost_work, kLostWorkUntilAvoided, now))
    return "work that fails there runs on other nodes: " + node.lost_work.back().what;
  if (!keeps_failing(node, brakes, now)) return "";
  return "it fails often: " + std::to_string(node.setbacks.size()) + " failures are on record";
}

Duration first_start_allowance(const WorkloadSpec& spec) {
  if (spec.startup || !spec.liveness || spec.liveness->initial_delay != Duration{0}) return {};
  return std::chrono::minutes(5);
}

bool has_image_volumes(const WorkloadRecord& record) {
  return std::ranges::any_of(record.image_builds, [&](const RevisionBuild& one) {
    return one.build.has_volumes &&
           (one.revision == record.revision ||
            std::ranges::contains(record.former, one.revision, &FormerSpec::revision));
  });
}

bool has_homes(const WorkloadRecord& record) {
  return keeps_data(record.spec) || has_image_volumes(record);
}

bool is_replaced_at_home(const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  return !spec.job && !spec.on_every_node &&
         (keeps_data(spec) || (record.roll.open() && has_image_volumes(record)));
}

ImageBuilds image_builds_of(const WorkloadRecord& record, std::uint64_t revision) {
  ImageBuilds builds;
  for (const RevisionBuild& one : record.image_builds) {
    if (one.revision == revision) builds.push_back(one.build);
  }
  return builds;
}

bool may_run_unfenced(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  return (placement.fencing.is_off() || status.fencing != placement.fencing) &&
         status.phase != Phase::Stopped && status.phase != Phase::Done;
}

std::string unfenced_holder_text(const Placement& placement) {
  return "instance " + std::to_string(placement.instance) +
         " may still run without a lease: " + placement.node +
         " must confirm its end, or be removed by `muster node forget " + placement.node + "`";
}

bool holds_successor_back(const ClusterState& state, const Placement& placement) {
  if (!placement.status.owes_release || placement.is_release_waived) return false;
  const auto node = state.nodes.find(placement.node);
  if (node == state.nodes.end()) return false;
  const auto found = state.workloads.find(placement.workload);
  const WorkloadRecord* record = found == state.workloads.end() ? nullptr : &found->second;
  const bool awaits = record != nullptr && awaits_release(record->spec, state.version);
  // Only its agent may have stopped, so an operator must decide.
  if (node->second.state == NodeState::Left)
    return awaits && record->failed_release && record->failed_release->node == placement.node;
  return node->second.state == NodeState::Alive && !node->second.cut_off && !placement.lost &&
         (placement.hands_over || awaits);
}

// Two nodes that both owe a release must not wait for each other.
const Placement* release_awaited(const ClusterState& state, const std::string& workload,
                                 const NodeName& node) {
  const Placement* awaited = nullptr;
  for (const Placement* one : placements_of(state, workload)) {
    if (!holds_successor_back(state, *one)) continue;
    if (one->node == node) return nullptr;
    awaited = one;
  }
  return awaited;
}

Callback callback_of(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  const bool awaits = awaits_release(record.spec, state.version);
  const bool is_called_off = record.failed_release && record.failed_release->called_off;
  if (returns_after_crash(record.spec, state.version) || (awaits && is_called_off)) {
    for (const Placement* one : placements_of(state, record.spec.name)) {
      if (!one->status.release_failure.empty() && holds_successor_back(state, *one))
        return {one->node, true};
    }
  }
  if (!record.failed_release || !record.failed_release->called_off) return {};
  const auto found = state.nodes.find(record.failed_release->node);
  if (found == state.nodes.end()) return {};
  const NodeRecord& node = found->second;
  const bool is_drained = node.maintenance == Maintenance::Draining && now >= node.drain_by;
  const bool stays = node.state == NodeState::Alive && !node.cut_off && (!node.leaves() || awaits);
  return {stays && !is_drained ? found->first : NodeName()};
}

std::string called_off_text(const WorkloadRecord& record, const NodeName& node) {
  return "it stays on " + node + ", where " + release_hook_of(record.spec) +
         " has failed: correct that, then run `muster acknowledge workload " + record.spec.name +
         "`";
}

WallTime ready_counts_at(const WorkloadSpec& spec, const Placement& placement) {
  const bool is_probed =
      spec.readiness || spec.startup || (spec.group && !spec.group->check.empty());
  return is_probed ? placement.ready_at : placement.ready_at + kUnprobedCountsAfter;
}

bool counts_as_ready(const WorkloadSpec& spec, const Placement& placement, WallTime now) {
  if (placement.status.phase != Phase::Ready) return false;
  // The second test covers a clock that was set back.
  return now >= ready_counts_at(spec, placement) || now < placement.ready_at;
}

// An older agent does not measure the start time, so it is estimated.
std::uint32_t start_ms_of(const Placement& placement) {
  constexpr std::int64_t kSupposedMaxMs = 150'000;
  if (placement.start_ms != 0) return placement.start_ms;
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(
      (placement.ready_at - placement.placed_at).count(), 0, kSupposedMaxMs));
}

}  // namespace muster
