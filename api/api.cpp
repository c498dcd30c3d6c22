#include "api/api.h"

#include <algorithm>
#include <map>
#include <vector>

#include <nlohmann/json.hpp>

#include "alerting/problems/components.h"
#include "api/json.h"
#include "api/query.h"
#include "api/routes.h"
#include "api/services.h"
#include "api/workloads.h"
#include "base/model/fitness.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "configuration/vault.h"
#include "identity/presented_certificate.h"
#include "workloads/spec/node_limits.h"

namespace muster::agent {
namespace {

using gossip::MemberState;
using nlohmann::json;

json labels_json(const std::map<std::string, std::string>& labels) {
  json out = json::object();
  for (const auto& [name, value] : labels) out[name] = value;
  return out;
}

json resources_json(const Resources& resources) {
  return {{"cpu_millis", resources.cpu_millis}, {"memory_bytes", resources.memory_bytes}};
}

std::string address_text(const Address& address) {
  return address.host.empty() ? std::string() : address.text();
}

// --- status ---
json member_counts(const View& view) {
  std::map<MemberState, std::size_t> counts;
  for (const auto& [name, member] : *view.members) ++counts[member.state];
  json out = json::object();
  for (const MemberState state :
       {MemberState::Alive, MemberState::Suspect, MemberState::Failed, MemberState::Left}) {
    out[std::string(gossip::to_text(state))] = counts[state];
  }
  return out;
}

void add_master_status(const MasterView& master, json& out) {
  const ClusterState& state = *master.state;
  out["role"] = raft::to_text(master.role);
  out["term"] = master.term;
  out["index"] = master.applied;
  out["commit_index"] = master.commit;
  out["quorum"] = master.has_leader;
  out["stale"] = !master.has_leader;
  out["disk_failing"] = master.disk_failing;
  out["nodes_total"] = state.nodes.size();
  out["nodes_alive"] = std::count_if(state.nodes.begin(), state.nodes.end(), [](const auto& node) {
    return node.second.state == NodeState::Alive;
  });
  out["workloads_total"] = state.workloads.size();
  out["workloads_ready"] = workloads_ready(state);
  out["brake_engaged"] = state.brake.has_value();
}

// Nobody ends its exclusive copies while its agent is frozen or dead.
bool lacks_fencer(const NodeInfo& info) {
  return info.takes_workloads &&
         std::none_of(info.fencers.begin(), info.fencers.end(),
                      [](const std::string& one) { return one == "systemd" || one == "keeper"; });
}

// A master knows it of all that are alive, another agent of itself.
json unfenced_nodes(const View& view) {
  json names = json::array();
  if (lacks_fencer(view.self)) names.push_back(view.self.name);
  if (!view.master) return names;
  for (const auto& [name, node] : view.master->state->nodes) {
    const bool other = name != view.self.name && node.state == NodeState::Alive;
    if (other && lacks_fencer(node.info)) names.push_back(name);
  }
  return names;
}

// Of clusters that are called as this one, and heard lately: others are no riddle.
json outsiders(const View& view) {
  constexpr std::chrono::hours kLately{1};
  json list = json::array();
  for (const health::Outsider& one : view.outsiders) {
    const WallTime heard = view.clock.wall_at(one.heard);
    if (one.cluster != fnv1a64(view.cluster) || view.now - heard > kLately) continue;
    list.push_back({{"name", one.name},
                    {"address", one.at.host},
                    {"cluster_id", health::cluster_text(one.cluster_id)},
                    {"heard_ms", heard.time_since_epoch().count()}});
  }
  return list;
}

json secrets_json(const View& view) {
  if (!view.master) return nullptr;
  const ClusterState& state = *view.master->state;
  std::set<std::string> used = configuration::keys_in_use(state);
  const bool clear = used.erase("") != 0;
  return {{"keys", view.self.secret_keys},
          {"keys_in_use", used},
          {"clear_text", clear},
          {"problem", configuration::keyring_problem(state, view.self.secret_keys)}};
}

json parts_json(const View& view) {
  json list = json::array();
  for (const auto& [name, one] : view.components) {
    if (alerting::component_named(name).is_for_services)
      list.push_back({{"name", name}, {"works", one.trouble.empty()}, {"why", one.trouble}});
  }
  return list;
}

// By name, why the node does not keep it.
json unkept_limits(const NodeInfo& info) {
  json unkept = json::object();
  for (const char* const name : workloads::kLimitNames) {
    if (const auto why = workloads::why_unenforced(info, name)) unkept[name] = *why;
  }
  return unkept;
}

// --- the cluster's state ---
json drivers_json(const NodeInfo& info) {
  json all = json::array({"process"});
  for (const std::string& driver : info.drivers) all.push_back(driver);
  return all;
}

}  // namespace

static json conditions_json(const NodeConditions& conditions) {
  json all = json::array();
  for (const NodeCondition& one : conditions)
    all.push_back({{"kind", to_text(one.kind)}, {"text", one.text}});
  return all;
}

json node_json(const NodeRecord& record, const Placements& placed) {
  const NodeInfo& info = record.info;
  Resources reserved;
  for (const Placement* copy : placed) {
    reserved.cpu_millis += copy->resources.cpu_millis;
    reserved.memory_bytes += copy->resources.memory_bytes;
  }
  json taints = json::array();
  for (const Taint& taint : record.marks.taints) taints.push_back(to_text(taint));
  return {{"name", info.name},
          {"state", to_text(record.state)},
          {"since", rfc3339(record.since)},
          {"since_ms", record.since.time_since_epoch().count()},
          {"zone", info.zone},
          {"labels", labels_json(info.labels)},
          {"own_labels", labels_json(record.own_labels())},
          {"taints", std::move(taints)},
          {"conditions", conditions_json(record.conditions)},
          {"removed", record.marks.removed},
          {"address", info.http.host},
          {"http", address_text(info.http)},
          {"rpc", address_text(info.rpc)},
          {"capacity", resources_json(info.capacity)},
          {"reserved", resources_json(reserved)},
          {"version", info.version},
          {"master", info.master},
          {"takes_workloads", info.takes_workloads},
          {"drivers", drivers_json(info)},
          {"unkept_limits", unkept_limits(info)},
          {"registered", record.state == NodeState::Alive && !record.cut_off},
          {"parting", !record.shutdown_notice ? json(nullptr)
                      : record.leaves()       ? json("leaving")
                                              : json("restarting")},
          {"maintenance", to_text(record.maintenance)},
          {"drain_by", time_json(record.drain_by)},
          {"fencers", info.fencers},
          {"volumes", labels_json(info.volumes)},
          {"setbacks", setbacks_json(record.setbacks)},
          {"instances", placed.size()}};
}

ApiResponse healthy(const ViewRead& /*read*/) { return {200, std::string(kTextType), "ok\n"}; }

ApiResponse readiness(const ViewRead& read) {
  const View& view = read.view;
  std::string why;
  if (!view.joined) {
    why = "not joined: no other member has answered yet";
  } else if (!view.registered) {
    why = "not registered: no coordinator has taken this agent yet";
  } else if (view.state_failing) {
    why = "cannot write its data directory: it starts nothing new";
  }
  return {why.empty() ? 200 : 503, std::string(kTextType), (why.empty() ? "ready" : why) + "\n"};
}

static json blocked_json(const View& view) {
  json all = json::array();
  if (!view.blocked.empty()) all.push_back({{"node", view.self.name}, {"why", view.blocked}});
  if (!view.master) return all;
  for (const auto& [node, why] : view.master->unreachable) {
    if (node != view.self.name) all.push_back({{"node", node}, {"why", why}});
  }
  return all;
}

ApiResponse agent_status(const ViewRead& read) {
  const View& view = read.view;
  json out{{"cluster", view.cluster},
           {"cluster_id", view.cluster_id},
           {"node", view.self.name},
           {"version", view.self.version},
           {"master", view.self.master},
           {"coordinator", view.coordinator},
           {"insecure", view.insecure},
           {"joined", view.joined},
           {"registered", view.registered},
           {"refusal", view.refusal},
           {"outsiders", outsiders(view)},
           {"lease_remaining_ms", view.lease_remaining_ms},
           {"state_failing", view.state_failing},
           {"conditions", conditions_json(view.conditions)},
           {"blocked", blocked_json(view)},
           {"unfenced_nodes", unfenced_nodes(view)},
           {"dns", {{"listen", address_text(view.naming.dns)}, {"domain", view.naming.domain}}},
           {"parts", parts_json(view)},
           {"members", member_counts(view)}};
  for (const char* key :
       {"role", "term", "index", "commit_index", "quorum", "stale", "disk_failing", "nodes_total",
        "nodes_alive", "workloads_total", "workloads_ready", "brake_engaged"}) {
    out[key] = nullptr;  // what only masters know
  }
  out["secrets"] = secrets_json(view);
  if (view.master) add_master_status(*view.master, out);
  return ok_json(out);
}

ApiResponse member_list(const ViewRead& read) {
  const View& view = read.view;
  json list = json::array();
  for (const auto& [name, member] : *view.members) {
    list.push_back({{"name", name},
                    {"state", gossip::to_text(member.state)},
                    {"incarnation", member.incarnation},
                    {"address", address_text(member.gossip)},
                    {"zone", member.meta.zone},
                    {"master", member.meta.master},
                    {"rpc", address_text(member.meta.rpc)},
                    {"http", address_text(member.meta.http)},
                    {"version", member.meta.version},
                    {"since", rfc3339(view.clock.wall_at(member.since))},
                    {"since_ms", view.clock.wall_at(member.since).time_since_epoch().count()}});
  }
  return ok_json({{"members", std::move(list)}, {"index", view.member_changes}})
      .with(kIndexHeader, std::to_string(view.member_changes));
}

ApiResponse node_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const auto& [name, record] : master.state->nodes) {
    list.push_back(node_json(record, placements_on(*master.state, name)));
    list.back()["avoided"] = why_avoided(record, master.brakes, read.view.now);
  }
  json expired = json::object();  // also of nodes that are forgotten
  for (const auto& [name, certificate] : master.state->certificates) {
    if (certificate.expires > read.view.now) continue;
    expired[name] = {{"expired", rfc3339(certificate.expires)},
                     {"remedy", identity::readmission_text(name, certificate.role)}};
  }
  return listing("nodes", std::move(list), master, {{"expired_certificates", std::move(expired)}});
}

ApiResponse brake_status(const ViewRead& read) {
  const MasterView& master = read.master();
  const Brake brake = master.state->brake.value_or(Brake{});
  const Brakes& set = master.brakes;
  const json body{{"engaged", master.state->brake.has_value()},
                  {"since", time_json(brake.since)},
                  {"since_ms", brake.since.time_since_epoch().count()},
                  {"nodes", brake.nodes},
                  {"released", time_json(master.state->brake_released)},
                  {"settings",
                   {{"brake_percent", set.percent},
                    {"brake_nodes", set.nodes},
                    {"brake_within", duration_text(set.within)},
                    {"moves_per_minute", set.moves_per_minute},
                    {"flaps", set.flaps},
                    {"flaps_within", duration_text(set.flaps_within)}}},
                  {"stale", !master.has_leader}};
  return ok_json(body);
}

// With `since` the oldest after it, so that a reader who goes on at `next` misses none; without it
// the newest.
ApiResponse event_list(const ViewRead& read) {
  const MasterView& master = read.master();
  const Query& query = read.query;
  const auto& all = master.state->events;
  const auto since = query.number("since", 0, ~std::uint64_t{0});
  const auto limit = query.number("limit", kEventsMax, kEventsMax);
  if (!since) return problem(since.error());
  if (!limit) return problem(limit.error());
  std::vector<const EventRecord*> wanted;
  for (const EventRecord& event : all) {
    if (event.sequence > *since) wanted.push_back(&event);
  }
  if (wanted.size() > *limit) {
    const auto surplus = static_cast<std::ptrdiff_t>(wanted.size() - *limit);
    if (*since == 0) {
      wanted.erase(wanted.begin(), wanted.begin() + surplus);
    } else {
      wanted.erase(wanted.end() - surplus, wanted.end());
    }
  }
  json list = json::array();
  for (const EventRecord* event : wanted) list.push_back(event_json(*event));
  const json body{{"events", std::move(list)},
                  {"next", wanted.empty() ? *since : wanted.back()->sequence},
                  {"stale", !master.has_leader},
                  {"index", master.state->index}};
  return indexed(ok_json(body), *master.state);
}

// https://prometheus.io/docs/prometheus/latest/http_sd/. A failed node stays a target, so that
// whoever watches it sees that it does not answer. One that left is none. A worker without a
// coordinator lists the members of gossip.
ApiResponse scrape_targets(const ViewRead& read) {
  if (read.query.has("service")) return service_targets(read);
  const View& view = read.view;
  json groups = json::array();
  const auto add = [&](const NodeName& name, const auto& node, std::string_view state) {
    groups.push_back({{"targets", {address_text(node.http)}},
                      {"labels",
                       {{"__meta_muster_cluster", view.cluster},
                        {"__meta_muster_node", name},
                        {"__meta_muster_zone", node.zone},
                        {"__meta_muster_state", state},
                        {"__meta_muster_role", node.master ? "master" : "worker"}}}});
  };
  if (view.master) {
    for (const auto& [name, record] : view.master->state->nodes) {
      const auto member = view.members->find(name);
      const bool suspect = record.state == NodeState::Alive && member != view.members->end() &&
                           member->second.state == MemberState::Suspect;
      if (record.state != NodeState::Left)
        add(name, record.info, suspect ? to_text(MemberState::Suspect) : to_text(record.state));
    }
  } else if (std::ranges::any_of(*view.members,
                                 [](const auto& one) { return one.second.meta.master; })) {
    // Workers that were restarted without the masters know only each other.
    for (const auto& [name, member] : *view.members) {
      if (member.state != MemberState::Left) add(name, member.meta, to_text(member.state));
    }
  }
  // This agent is one itself, so an empty list is never true: the cluster has only just begun.
  if (groups.empty()) {
    return problem(503, "no node is registered yet", "the first ones do so within a second");
  }
  return ok_json(groups);
}

std::string event_text(const EventRecord& event) {
  std::string text = json_text(event_json(event));
  text.pop_back();
  return text;
}

std::optional<ApiResponse> answer_read(const View& view, std::string_view path,
                                       std::string_view raw_query) {
  const RouteMatch match = find_route("GET", path);
  if (match.route == nullptr) {
    return problem(404, "not found", "no such path: " + in_quotes(path),
                   "GET /v1/openapi.yaml lists every path");
  }
  const auto query = Query::parse(raw_query);
  if (!query) return problem(query.error());
  const auto* from_view = std::get_if<FromView>(&match.route->answer);
  if (from_view == nullptr) return problem(404, "not found", "there is nothing to read there");
  if (source_of(*match.route, *query) != Source::Agent && !view.master) return std::nullopt;
  return from_view->answer({view, match.name, *query});
}

ApiResponse no_coordinator(const View& view) {
  return problem(Error{Code::Unavailable, "no quorum: no coordinator answers " + view.self.name +
                                              "; a majority of the masters must be up"});
}

std::string results_json(const std::vector<std::string>& results, bool changed) {
  return json_text({{"results", results}, {"changed", changed}});
}

}  // namespace muster::agent
