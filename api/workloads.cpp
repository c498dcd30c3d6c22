#include "api/workloads.h"

#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/rollouts.h"
#include "api/steps.h"
#include "api/traffic.h"
#include "api/uptime.h"
#include "base/json_text.h"
#include "base/model/instance_index.h"
#include "base/model/restart_escalation.h"
#include "base/policy/policy.h"
#include "base/problem.h"
#include "failover/placement.h"
#include "failover/reconcile.h"
#include "failover/state/decisions.h"
#include "failover/state/revisions.h"
#include "workloads/spec/workload_json.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct Copies {
  std::size_t running = 0;  // ready ones too
  std::size_t ready = 0;
};

Copies count_copies(const Placements& placed) {
  Copies copies;
  for (const Placement* copy : placed) {
    if (copy->lost || copy->wanted != Wanted::Run) continue;
    const Phase phase = copy->status.phase;
    if (phase == Phase::Ready) ++copies.ready;
    if (phase == Phase::Ready || phase == Phase::Running) ++copies.running;
  }
  return copies;
}

// The one that it has now, as far as the masters know; null: none.
json floating_address_json(const Placement& copy, const ClusterState& state) {
  const auto record = state.workloads.find(copy.workload);
  if (record == state.workloads.end() || copy.lost) return nullptr;
  const auto& address = failover::spec_of(record->second, copy.revision).floating_address;
  const Phase phase = copy.status.phase;
  const bool has = copy.exclusive ? phase == Phase::Running || phase == Phase::Ready
                                  : copy.status.standing == Standing::Active;
  return address && has ? json(address->ip) : json();
}

// Where the copy is that is active as it shall be; null: nowhere.
json active_node_json(const Placements& placed) {
  for (const Placement* copy : placed) {
    if (copy->active && !copy->lost && copy->status.standing == Standing::Active) return copy->node;
  }
  return nullptr;
}

json files_json(const Placement& copy) {
  if (copy.pins.empty()) return nullptr;
  json out = versions_json(copy.pins);
  out["kept"] = copy.status.files.kept;
  out["waits_for_restart"] = copy.status.files.stale;
  return out;
}

json instances_json(const ClusterState& state, const Placements& placed) {
  json list = json::array();
  for (const Placement* copy : placed) list.push_back(instance_json(*copy, state));
  return list;
}

json waiting_json(const MasterView& master, const std::string& name) {
  if (!master.waits) return nullptr;
  const auto why = master.waits->find(name);
  return why == master.waits->end() ? json() : json(why->second);
}

json workload_json(const MasterView& master, const WorkloadRecord& record,
                   const Placements& placed) {
  const ClusterState& state = *master.state;
  const WorkloadSpec& spec = record.spec;
  const Copies copies = count_copies(placed);
  const auto unplaceable = state.unplaceable.find(spec.name);
  return {{"name", spec.name},
          {"replicas", spec.on_every_node ? json() : json(record.replicas())},
          {"on_every_node", spec.on_every_node},
          {"wanted", failover::wanted_copies(state, record)},
          {"ready", copies.ready},
          {"running", copies.running},
          {"revision", record.revision},
          {"applied_at", time_json(record.applied_at)},
          {"port", spec.port},
          {"labels", spec.labels},
          {"unplaceable",
           unplaceable == state.unplaceable.end() ? json::array() : json(unplaceable->second)},
          {"waiting", waiting_json(master, spec.name)},
          {"unmanaged", record.unmanaged},
          {"setbacks", setbacks_json(record.setbacks)},
          {"has_active", has_active(spec)},
          {"active_node", active_node_json(placed)},
          {"job", spec.job.has_value()},
          {"rollout", rollout_json(record, placed)}};
}

// A workload that was stopped: its copies are all that is left.
json stopped_json(const std::string& name, const Placements& placed) {
  const Copies copies = count_copies(placed);
  std::uint64_t revision = 0;
  for (const Placement* copy : placed) revision = std::max(revision, copy->revision);
  return {{"name", name},
          {"replicas", 0},
          {"on_every_node", false},
          {"wanted", 0},
          {"ready", copies.ready},
          {"running", copies.running},
          {"revision", revision},
          {"applied_at", nullptr},
          {"port", 0},
          {"labels", json::object()},
          {"unplaceable", json::array()},
          {"waiting", nullptr},
          {"unmanaged", false},
          {"setbacks", json::array()},
          {"has_active", false},
          {"active_node", nullptr},
          {"job", false},
          {"rollout", nullptr}};
}

std::set<std::string> names_of(const ClusterState& state) {
  std::set<std::string> names;
  for (const auto& [name, record] : state.workloads) names.insert(name);
  for (const auto& [id, placement] : state.placements) names.insert(placement.workload);
  return names;
}

bool is_listed(const ClusterState& state, const std::string& name) {
  return state.workloads.contains(name) || !placements_of(state, name).empty();
}

json any_json(const MasterView& master, const std::string& name) {
  const Placements placed = placements_of(*master.state, name);
  json all = workload_summary(master, name, placed);
  all["instances"] = instances_json(*master.state, placed);
  return all;
}

// --- what led there ---

ApiResponse why(const ViewRead& read, const std::string& workload, const std::string& instance) {
  const MasterView& master = read.master();
  json steps = workload_steps(*master.state, workload, instance);
  if (steps.empty() && !is_listed(*master.state, workload)) {
    return problem(Error{Code::NotFound, "no workload is called " + in_quotes(workload)});
  }
  json shown = any_json(master, workload);
  add_availability(*master.state, workload, read.view.now, shown);
  add_traffic(read.view, workload, shown);
  const json body{{"workload", std::move(shown)},
                  {"instance", instance.empty() ? json() : json(std::stoull(instance))},
                  {"events", std::move(steps)},
                  {"stale", !master.has_leader},
                  {"index", master.state->index}};
  return indexed(ok_json(body), *master.state);
}

}  // namespace

json instance_json(const Placement& placement, const ClusterState& state) {
  const auto node = state.nodes.find(placement.node);
  return {{"instance", placement.instance},
          {"node", placement.node},
          {"address", node == state.nodes.end() ? "" : node->second.info.http.host},
          {"port", placement.port},
          {"ports", ports_json(placement.ports)},
          {"index", placement.index ? json(*placement.index) : json()},
          {"phase", to_text(placement.status.phase)},
          {"pid", placement.status.pid},
          {"restarts", placement.status.restarts},
          {"revision", placement.revision},
          {"token", placement.token},
          {"lost", placement.lost},
          {"wanted", placement.wanted == Wanted::Run ? "run" : "stop"},
          {"placed_at", time_json(placement.placed_at)},
          {"at", time_json(placement.status.at)},
          {"at_ms", placement.status.at.time_since_epoch().count()},
          {"why", placement.status.why},
          {"failed", placement.status.failed},
          {"moving", given_up(state, placement) == GivenUp::There},
          {"given_up", given_up(state, placement) == GivenUp::Everywhere},
          {"given_up_on", placement.given_up_on},
          {"next_start", time_json(placement.status.next_start)},
          {"probe", placement.status.probe},
          {"output", placement.status.failures ? placement.status.failures->summary() : ""},
          {"reason", placement.reason},
          {"end_cause", to_text(placement.cause)},
          {"fenced", placement.lease != Duration{0} && !placement.status.fencing.is_off()},
          {"exclusive", placement.exclusive},
          {"active", placement.active},
          {"standing", to_text(placement.status.standing)},
          {"floating_address", floating_address_json(placement, state)},
          {"files", files_json(placement)},
          {"replaces", placement.replaces}};
}

json workload_summary(const MasterView& master, const std::string& name, const Placements& placed) {
  const auto record = master.state->workloads.find(name);
  return record == master.state->workloads.end() ? stopped_json(name, placed)
                                                 : workload_json(master, record->second, placed);
}

// Item by item: as one JSON tree, 100,000 workloads would take a gigabyte for each request.
ApiResponse workload_list(const ViewRead& read) {
  const MasterView& master = read.master();
  ApiResponse response = listing("workloads", json::array(), master);
  std::string& body = response.body;
  const std::string end = body.substr(body.find(']'));
  body.resize(body.size() - end.size());
  for (const std::string& name : names_of(*master.state)) {
    if (body.back() != '[') body += ',';
    body += write_json(any_json(master, name));
  }
  body += end;
  return response;
}

ApiResponse one_workload(const ViewRead& read) {
  const MasterView& master = read.master();
  const std::string& name = read.name;
  if (!is_listed(*master.state, name)) {
    return problem(Error{Code::NotFound, "no workload is called " + in_quotes(name)});
  }
  json out = any_json(master, name);
  const auto record = master.state->workloads.find(name);
  out["spec"] =
      record == master.state->workloads.end() ? json() : workloads::to_json(record->second.spec);
  add_availability(*master.state, name, read.view.now, out);
  add_traffic(read.view, name, out);
  out["stale"] = !master.has_leader;
  out["index"] = master.state->index;
  return indexed(ok_json(out), *master.state);
}

ApiResponse why_workload(const ViewRead& read) { return why(read, read.name, ""); }

ApiResponse why_instance(const ViewRead& read) {
  const ClusterState& state = read.state();
  for (const auto& [id, placement] : state.placements) {
    if (std::to_string(id) == read.name) return why(read, placement.workload, read.name);
  }
  const std::vector<Decision> past = failover::decisions_about(
      state,
      [subject = "instance/" + read.name](const EventRecord& event, const std::string& whose) {
        return event.subject == subject && !whose.empty();
      });
  if (!past.empty()) return why(read, past.front().workload, read.name);
  return problem(Error{Code::NotFound, "no instance has the number " + in_quotes(read.name) +
                                           ", as far as the events go back"});
}

std::string spec_text(const WorkloadSpec& spec) { return json_text(workloads::to_json(spec)); }

std::size_t workloads_ready(const ClusterState& state) {
  return static_cast<std::size_t>(
      std::count_if(state.workloads.begin(), state.workloads.end(), [&](const auto& workload) {
        return count_copies(placements_of(state, workload.first)).ready >=
               failover::wanted_copies(state, workload.second);
      }));
}

}  // namespace muster::agent
