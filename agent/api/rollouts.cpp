#include "agent/api/rollouts.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "agent/api/changing.h"
#include "agent/api/json.h"
#include "agent/api/writes.h"
#include "failover/placement.h"
#include "failover/state/revisions.h"
#include "workloads/spec/workload_json.h"

namespace muster::agent {
namespace {

using nlohmann::json;

json number_or_null(std::uint64_t number) { return number == 0 ? json() : json(number); }

json revision_json(const Revision& one, std::string_view outcome) {
  json out{{"revision", one.number},
           {"at", time_json(one.at)},
           {"by", one.by},
           {"comment", one.comment},
           {"outcome", outcome},
           {"why", one.failure},
           {"spec", workloads::to_json(one.spec)}};
  out.update(versions_json(one.pins));
  return out;
}

json wish_json(const failover::Wish& wish) {
  json samples = json::array();
  for (const auto& [instance, value] : wish.seen.values)
    samples.push_back({{"instance", instance}, {"value", value}});
  return {{"metric", to_text(wish.of.measure)},
          {"target", from_millionths(wish.of.target)},
          {"samples", std::move(samples)},
          {"silent", wish.seen.silent},
          {"unready", wish.seen.unready},
          {"problem", wish.seen.problem},
          {"formula", wish.formula},
          {"wish", wish.copies ? json(*wish.copies) : json()}};
}

}  // namespace

json rollout_json(const WorkloadRecord& record, const Placements& placed) {
  const Roll& roll = record.roll;
  if (roll.stage == Stage::None && roll.like == 0) return nullptr;
  std::size_t fresh = 0;
  std::size_t healthy = 0;
  std::size_t old = 0;
  for (const Placement* copy : placed) {
    if (copy->lost || copy->wanted == Wanted::Stop) continue;
    const bool is_new = failover::is_new(record, *copy);
    ++(is_new ? fresh : old);
    healthy += is_new &&
               (roll.open() ? copy->proof == Proof::Healthy : copy->status.phase == Phase::Ready);
  }
  return {{"state", to_text(state_of(roll))},
          {"under_way", roll.open()},
          {"canary", roll.stage == Stage::Canary},
          {"needs_operator", roll.pause > Pause::Asked},
          {"new", fresh},
          {"healthy", healthy},
          {"old", old},
          {"stable", number_or_null(roll.open() ? roll.stable : 0)},
          {"like", number_or_null(roll.like)},
          {"progress_at", time_json(roll.progress_at)},
          {"passed_over", roll.refused_on},
          {"why", roll.why}};
}

ApiResponse revision_list(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto found = state.workloads.find(read.name);
  if (found == state.workloads.end()) return none_called("workload", read.name);
  json list = json::array();
  if (const auto kept = state.revisions.find(read.name); kept != state.revisions.end()) {
    for (const Revision& one : kept->second.past) {
      const bool failed = one.fate == Fate::Superseded && !one.failure.empty();
      list.push_back(revision_json(one, failed ? "failed" : to_text(one.fate)));
    }
  }
  const WorkloadRecord& record = found->second;
  const Roll& roll = record.roll;
  const Revision newest{
      record.revision, record.spec,  record.pins, record.applied_at,
      roll.by,         roll.comment, Fate::Done,  roll.pause > Pause::Asked ? roll.why : ""};
  list.push_back(revision_json(newest, roll.open()                 ? to_text(state_of(roll))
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
  if (found == state.workloads.end()) return none_called("workload", read.name);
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
    for (const failover::Wish& wish : scaling.wishes) out["metrics"].push_back(wish_json(wish));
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
