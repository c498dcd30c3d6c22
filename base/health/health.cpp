#include "base/health/health.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/health/check_dependencies.h"
#include "base/model/instance_index.h"
#include "base/serving/serving.h"
#include "base/text.h"

namespace muster {
namespace {

constexpr std::size_t kNodesShown = 3;

bool is_away_by_plan(const NodeRecord& node, WallTime now) {
  return node.maintenance != Maintenance::None ||
         (node.state == NodeState::Left && now < node.since + kLeftFor);
}

std::optional<HealthSubject> parent_of(const ClusterState& state, const CheckRecord& record) {
  if (const NodeRecord* target = failed_target_of(state, record.spec))
    return HealthSubject{"node", target->info.name};
  for (const WorkloadRecord* workload : workloads_behind(state, record)) {
    if (is_down(state, *workload)) return HealthSubject{"workload", workload->spec.name};
  }
  return std::nullopt;
}

}  // namespace

SubjectHealth health_of(const NodeRecord& node, WallTime now) {
  SubjectHealth health{.since = node.since, .planned = is_away_by_plan(node, now)};
  if (node.state != NodeState::Alive) {
    health.state = HealthState::Down;
    health.cause = node.state == NodeState::Left ? HealthCause::NodeLeft : HealthCause::NodeFailed;
  } else if (node.cut_off && !node.shutdown_notice) {
    health.state = HealthState::Unknown;
    health.cause = HealthCause::Disconnected;
  } else if (!node.conditions.empty()) {
    health = {HealthState::Degraded, HealthCause::Unhealthy, node.unhealthy_since, health.planned};
  }
  return health;
}

SubjectHealth health_of(const ClusterState& state, const CheckRecord& record, WallTime now) {
  const CheckCondition condition = condition_of(record, now);
  SubjectHealth health{HealthState::Unknown, HealthCause::NoResult, condition.since,
                       condition.is_planned};
  if (!record.has_result()) return health;
  switch (condition.state) {
    case CheckState::Passing:
      health.state = HealthState::Up;
      health.cause = HealthCause::None;
      break;
    case CheckState::Warning:
      health.state = HealthState::Degraded;
      health.cause = HealthCause::CheckWarns;
      break;
    case CheckState::Failing: health.cause = HealthCause::CheckFails; break;
    case CheckState::Unknown: break;
  }
  if (condition.is_down) {
    health.state = HealthState::Down;
    health.parent = parent_of(state, record);
  }
  if (condition.unconfirmed_since) health.state = HealthState::Unknown;
  return health;
}

std::string cause_text(const CheckRecord& record, const NodeName& node) {
  std::map<std::string_view, std::vector<std::string>> nodes;  // by message
  for (const CheckVote& vote : record.votes) {
    const bool explains = node.empty() ? vote.state == record.state : vote.node == node;
    if (explains) nodes[vote.message].push_back(vote.node);
  }
  std::vector<std::string> lines;
  lines.reserve(nodes.size());
  for (const auto& [message, names] : nodes)
    lines.push_back(first_of(names, kNodesShown, ", ").append(": ").append(message));
  return lines.empty() ? record.reason : first_of(lines, kNodesShown);
}

bool is_behind_brake(const ClusterState& state, const NodeRecord& node) {
  return state.brake && node.state == NodeState::Failed &&
         (node.since >= state.brake->since ||
          std::ranges::contains(state.brake->nodes, node.info.name));
}

bool is_in_maintenance(const ClusterState& state, const CheckSpec& spec) {
  const auto is_marked = [&](std::string_view service_id) {
    return state.checks.contains(
        registered_check_name(spec.registered->node, maintenance_check_id(service_id)));
  };
  return spec.registered && (is_marked("") || is_marked(spec.registered->service_id));
}

std::size_t nodes_in_maintenance(const ClusterState& state, WallTime now) {
  return static_cast<std::size_t>(std::ranges::count_if(state.nodes, [&](const auto& entry) {
    return is_away_by_plan(entry.second, now) || entry.second.leaves();
  }));
}

// If a reboot leaves a workload without service for too long, WorkloadDown says so.
bool is_short_by_plan(const ClusterState& state, const WorkloadRecord& record,
                      std::size_t maintained) {
  std::size_t ready = 0;
  bool has_failed_node = false;
  for (const Placement* one : placements_of(state, record.spec.name)) {
    const auto node = state.nodes.find(one->node);
    ready += !one->lost && one->status.phase == Phase::Ready;
    has_failed_node |= node != state.nodes.end() && node->second.state == NodeState::Failed;
  }
  return ready + maintained >= record.replicas() &&
         ((is_wanted(state, record) && !has_failed_node) ||
          has_serving_instance(state, record.spec));
}

}  // namespace muster
