#include "api/live_causes.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/problems/failing_receivers.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kLostNodesShown = 3;
constexpr std::size_t kVotesShown = 3;

// Ranks how well an instance explains a problem. Higher is better, and 0 means not at all.
int trouble_rank(const Placement& instance) {
  const InstanceStatus& status = instance.status;
  if (instance.lost || instance.wanted != Wanted::Run) return 0;
  switch (status.phase) {
    case Phase::Done: return status.failed ? 4 : 0;
    case Phase::Refused:
    case Phase::Backoff: return 4;
    case Phase::Ready: return status.restarts != 0 ? 1 : 0;
    default: return status.restarts != 0 || !status.probe.empty() ? 3 : 2;
  }
}

// Rounded down, so that a short outage never shows as 100 %.
json uptime_json(std::optional<double> share) {
  constexpr double kSteps = 10'000;
  return share ? json(std::floor(*share * kSteps + 1e-9) / kSteps) : json();
}

}  // namespace

json workload_failure(const Placements& placed, const JobRun* last_run) {
  if (last_run != nullptr) {
    if (last_run->state != RunState::Failed) return nullptr;
    return {{"instance", last_run->instance},
            {"node", ""},
            {"phase", "done"},
            {"restarts", 0},
            {"why", last_run->why},
            {"probe", ""},
            {"at_ms", last_run->ended.time_since_epoch().count()}};
  }
  const auto worst = std::ranges::max_element(placed, {}, [](const Placement* one) {
    return std::pair(trouble_rank(*one), one->status.restarts);
  });
  if (worst == placed.end() || trouble_rank(**worst) == 0) return nullptr;
  const Placement& instance = **worst;
  const InstanceStatus& status = instance.status;
  return {{"instance", instance.instance},
          {"node", instance.node},
          {"phase", to_text(status.phase)},
          {"restarts", status.restarts},
          {"why", status.why},
          {"probe", status.probe},
          {"at_ms", std::max(instance.placed_at, status.at).time_since_epoch().count()}};
}

json rollout_failure(const ClusterState& state, const std::string& workload) {
  const auto record = state.workloads.find(workload);
  if (record == state.workloads.end() || record->second.roll.pause <= Pause::Asked) return nullptr;
  return record->second.roll.why;
}

json nodes_lost(const Placements& placed) {
  std::set<NodeName> nodes;
  for (const Placement* instance : placed) {
    if (instance->lost && nodes.size() < kLostNodesShown) nodes.insert(instance->node);
  }
  return nodes;
}

std::string check_row(const CheckRecord& record, WallTime now) {
  const CheckSpec& spec = record.spec;
  json votes = json::array();
  for (const CheckVote& vote : record.votes) {
    if (vote.state != CheckState::Passing && votes.size() < kVotesShown)
      votes.push_back({{"node", vote.node}, {"message", vote.message}});
  }
  const UptimeHistory history = history_of(record, now);
  json days = json::array();
  for (const auto& [day, uptime] : daily_uptime(history, now)) days.push_back(uptime_json(uptime));
  return write_json({{"kind", to_text(spec.probe.kind)},
                     {"target", target_of(spec.probe).substr(0, kCheckMessageBytesMax)},
                     {"state", to_text(record.state)},
                     {"has_result", record.has_result()},
                     {"since_ms", record.since.time_since_epoch().count()},
                     {"reason", record.reason},
                     {"severity", spec.severity},
                     {"votes", std::move(votes)},
                     {"uptime_30d", uptime_json(uptime_of(history, now).month)},
                     {"days", std::move(days)}});
}

LiveBoard::Rows failing_receivers(const MasterView& master) {
  LiveBoard::Rows rows;
  for (const auto& [integration, failed] : alerting::find_failing_receivers(
           *master.state, *master.alerting_config, master.whole_match)) {
    rows[integration] = write_json({{"receiver", failed.receiver},
                                    {"problem", failed.problem},
                                    {"since_ms", failed.since.time_since_epoch().count()},
                                    {"alerts", failed.alerts}});
  }
  return rows;
}

}  // namespace muster::agent
