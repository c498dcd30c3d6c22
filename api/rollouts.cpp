#include "api/rollouts.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "api/access.h"
#include "api/json.h"
#include "api/write_handlers.h"
#include "api/writes.h"
#include "failover/placement.h"
#include "failover/state/revisions.h"
#include "workloads/spec/workload_json.h"

namespace muster::agent {
namespace {

using nlohmann::json;

json number_or_null(std::uint64_t number) { return number == 0 ? json() : json(number); }

json revision_json(const ClusterState& state, const Revision& one, std::string_view outcome) {
  json out{{"revision", one.number}, {"at", time_json(one.at)},
           {"by", one.by},           {"by_description", token_description(state, one.by)},
           {"comment", one.comment}, {"outcome", outcome},
           {"why", one.failure},     {"spec", workloads::to_json(one.spec)}};
  out.update(versions_json(one.pins));
  return out;
}

json scale_metric_json(const failover::Recommendation& recommendation) {
  json samples = json::array();
  for (const auto& [instance, value] : recommendation.seen.values)
    samples.push_back({{"instance", instance}, {"value", value}});
  return {{"metric", to_text(recommendation.of.measure)},
          {"target", from_millionths(recommendation.of.target)},
          {"samples", std::move(samples)},
          {"silent", recommendation.seen.silent},
          {"unready", recommendation.seen.unready},
          {"problem", recommendation.seen.problem},
          {"formula", recommendation.formula},
          {"wish", recommendation.replicas ? json(*recommendation.replicas) : json()}};
}

}  // namespace

json rollout_json(const WorkloadRecord& record, const Placements& placed) {
  const WorkloadRollout& roll = record.roll;
  if (roll.stage == Stage::None && roll.rollback_to == 0) return nullptr;
  std::size_t fresh = 0;
  std::size_t healthy = 0;
  std::size_t old = 0;
  for (const Placement* placement : placed) {
    if (placement->lost || placement->wanted == Wanted::Stop) continue;
    const bool is_new = failover::is_new(record, *placement);
    ++(is_new ? fresh : old);
    healthy += is_new && (roll.open() ? placement->rollout_health == RolloutHealth::Healthy
                                      : placement->status.phase == Phase::Ready);
  }
  return {{"state", to_text(state_of(roll))},
          {"under_way", roll.open()},
          {"canary", roll.stage == Stage::Canary},
          {"needs_operator", roll.pause > Pause::Asked},
          {"new", fresh},
          {"healthy", healthy},
          {"old", old},
          {"stable", number_or_null(roll.open() ? roll.stable : 0)},
          {"like", number_or_null(roll.rollback_to)},
          {"progress_at", time_json(roll.progress_at)},
          {"passed_over", roll.refused_on},
          {"why", roll.why}};
}

ApiResponse revision_list(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto found = state.workloads.find(read.name);
  if (found == state.workloads.end()) return name_not_found("workload", read.name);
  json list = json::array();
  if (const auto stored = state.revisions.find(read.name); stored != state.revisions.end()) {
    for (const Revision& one : stored->second.past) {
      const bool failed = one.outcome == RevisionOutcome::Superseded && !one.failure.empty();
      list.push_back(revision_json(state, one, failed ? "failed" : to_text(one.outcome)));
    }
  }
  const WorkloadRecord& record = found->second;
  const WorkloadRollout& roll = record.roll;
  const Revision newest{record.revision,
                        record.spec,
                        record.pins,
                        record.applied_at,
                        roll.by,
                        roll.comment,
                        RevisionOutcome::Done,
                        roll.pause > Pause::Asked ? roll.why : ""};
  list.push_back(revision_json(state, newest,
                               roll.open()                 ? to_text(state_of(roll))
                               : roll.stage == Stage::Done ? "done"
                                                           : "applied"));
  return listing("revisions", std::move(list), read.master());
}

ApiResponse steer_rollout(Request& request) {
  auto command = parse_steering(request.name, request.body);
  return command ? propose_about("workload", request, std::move(*command))
                 : problem(command.error());
}

ApiResponse scale_status(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto found = state.workloads.find(read.name);
  if (found == state.workloads.end()) return name_not_found("workload", read.name);
  const WorkloadRecord& record = found->second;
  const std::optional<ScaleSpec>& scale = record.spec.scale;
  const bool pinned = record.count && record.count->pinned;
  json out{{"name", read.name},
           {"copies", failover::wanted_copies(state, record)},
           {"set_by", pinned  ? "operator"
                      : scale ? "autoscaler"
                              : "file"},
           {"min", scale ? json(scale->min) : json()},
           {"max", scale ? json(scale->max) : json()},
           {"metrics", json::array()},
           {"held", ""},
           {"stale", !read.master().has_leader}};
  if (const auto& all = read.master().scalings; all && all->contains(read.name)) {
    const failover::Scaling& scaling = all->at(read.name);
    for (const failover::Recommendation& recommendation : scaling.recommendations)
      out["metrics"].push_back(scale_metric_json(recommendation));
    out["held"] = scaling.held;
  }
  return indexed(ok_json(out), state);
}

ApiResponse scale_workload(Request& request) {
  auto command = parse_count(request.name, request.body);
  return command ? propose_about("workload", request, std::move(*command))
                 : problem(command.error());
}

}  // namespace muster::agent
