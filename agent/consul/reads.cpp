#include "agent/consul/reads.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/consul/catalog.h"
#include "agent/consul/routes.h"
#include "api/json.h"
#include "base/problem.h"
#include "base/text_list.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Of = ConsulRead::Of;

// A path that ends with a slash is followed by a name.
constexpr std::array<std::pair<std::string_view, Of>, 14> kConsulPaths{{
    {"/v1/agent/self", Of::Self},
    {"/v1/agent/members", Of::Members},
    {"/v1/status/leader", Of::Leader},
    {"/v1/status/peers", Of::Peers},
    {"/v1/catalog/datacenters", Of::Datacenters},
    {"/v1/catalog/services", Of::Services},
    {"/v1/catalog/nodes", Of::Nodes},
    {"/v1/catalog/node/", Of::Node},
    {"/v1/catalog/node-services/", Of::NodeServices},
    {"/v1/catalog/service/", Of::Catalog},
    {"/v1/health/node/", Of::NodeHealth},
    {"/v1/health/state/", Of::State},
    {"/v1/health/service/", Of::Health},
    {"/v1/health/checks/", Of::Checks},
}};

std::uint64_t index_for(const ConsulRead& read, const View& view) {
  if (read.of >= Of::Catalog) return view.services.index_of(listed_name(read.name));
  return read.of == Of::Nodes ? view.services.nodes_index : view.services.index;
}

// Filters nodes and catalog entries by the parameters `node-meta` and `tag`.
class CatalogSelection {
 public:
  CatalogSelection(const ConsulRead& read, const View& view)
      : view_(view), meta_(read.query.all("node-meta")), tags_(read.query.all("tag")) {
    std::erase(meta_, "");
  }

  [[nodiscard]] bool needs_nodes() const { return !meta_.empty(); }
  [[nodiscard]] bool has(const NodeName& node) const {
    if (meta_.empty()) return true;
    const auto pairs = unpack_pairs(node_meta(view_, node));
    return std::ranges::all_of(meta_, [&](std::string_view wanted) {
      const std::size_t colon = std::min(wanted.find(':'), wanted.size());
      const std::pair pair(wanted.substr(0, colon),
                           wanted.substr(std::min(colon + 1, wanted.size())));
      return std::ranges::find(pairs, pair) != pairs.end();
    });
  }
  [[nodiscard]] bool has(const CatalogEntry& entry) const {
    return has(entry.endpoint.node) && std::ranges::all_of(tags_, [&](const std::string& tag) {
             return has_tag(entry.terms, entry.endpoint, tag);
           });
  }

 private:
  const View& view_;
  std::vector<std::string> meta_;  // KEY:VALUE
  std::vector<std::string> tags_;
};

json consul_services_json(const View& view, const CatalogSelection& selection) {
  std::map<std::string_view, std::set<std::string_view>> tags;
  for (const auto& [name, service] : view.services.services) {
    if (service.endpoints.empty() && !selection.needs_nodes()) tags[name];
  }
  each_entry(view, [&](const CatalogEntry& entry) {
    if (!selection.has(entry.endpoint.node)) return;
    const std::vector<std::string_view> own = tags_of(entry.terms, entry.endpoint);
    tags[entry.name()].insert(own.begin(), own.end());
  });
  json all = json::object();
  for (const auto& [name, own] : tags) all[std::string(name)] = own;
  return all;
}

json catalog_entry_json(const View& view, const CatalogEntry& entry) {
  json out = entry_node_json(view, entry);
  out["NodeMeta"] = std::move(out["Meta"]);
  out.erase("Meta");
  json service = consul_service_json(entry);
  for (const auto& [key, value] : service.items())
    out[key == "Service" ? "ServiceName" : "Service" + key] = std::move(value);
  return out;
}

void add_health_entry(const View& view, const CatalogEntry& entry, bool only_passing, json& out) {
  const std::vector<ListedCheck> own = own_checks(view, entry);
  const std::vector<ListedCheck> of_node = entry.endpoint.node.empty()
                                               ? std::vector<ListedCheck>()
                                               : node_checks(view, entry.endpoint.node);
  const auto passes = [](const ListedCheck& check) { return check.health == Health::Passing; };
  if (only_passing && (view.services.state_of(entry.endpoint) != EndpointState::Ready ||
                       !std::ranges::all_of(own, passes) || !std::ranges::all_of(of_node, passes)))
    return;
  json checks = json::array();
  for (const ListedCheck& check : own)
    checks.push_back(consul_check_json(entry.node(), check, &entry));
  // Consul lists the node's checks first. For a workload, its readiness check stays first.
  auto at = entry.endpoint.registered ? checks.begin() : checks.end();
  for (const ListedCheck& check : of_node)
    at = checks.insert(at, consul_check_json(entry.node(), check, nullptr)) + 1;
  out.push_back({{"Node", entry_node_json(view, entry)},
                 {"Service", consul_service_json(entry)},
                 {"Checks", std::move(checks)}});
}

// Returns the node that the parameter `near` names. Only that node is sorted first, because muster
// does not know the distances between nodes.
NodeName near_node(const ConsulRead& read, const View& view) {
  const std::string near = lower_case(read.query.text("near"));
  return near == "_agent" ? view.self.name : near;
}

json entries_json(const ConsulRead& read, const View& view, const CatalogSelection& selection) {
  const bool passing =
      read.query.has("passing") && parse_consul_bool(read.query.text("passing")).value_or(true);
  const NodeName near = near_node(read, view);
  json all = json::array();
  const auto add_entries = [&](bool is_near) {
    each_entry_of(view, read.name, [&](const CatalogEntry& entry) {
      if ((entry.node() == near) != is_near || !selection.has(entry)) return;
      if (read.of == Of::Catalog) return all.push_back(catalog_entry_json(view, entry));
      if (read.of == Of::Health) return add_health_entry(view, entry, passing, all);
      for (const ListedCheck& check : own_checks(view, entry))
        all.push_back(consul_check_json(entry.node(), check, &entry));
    });
  };
  if (!near.empty()) add_entries(true);
  add_entries(false);
  return all;
}

// Lists the checks of one node, or all checks in one state.
json consul_checks_json(const ConsulRead& read, const View& view,
                        const CatalogSelection& selection) {
  const bool by_node = read.of == Of::NodeHealth;
  json all = json::array();
  const auto add = [&](const NodeName& node, const std::vector<ListedCheck>& checks,
                       const CatalogEntry* entry) {
    for (const ListedCheck& check : checks) {
      if (by_node || read.name == "any" || read.name == to_text(check.health))
        all.push_back(consul_check_json(node, check, entry));
    }
  };
  for (const NodeName& node : catalog_nodes(view)) {
    if (by_node ? node == read.name : selection.has(node))
      add(node, node_checks(view, node), nullptr);
  }
  each_entry(view, [&](const CatalogEntry& entry) {
    if (by_node ? entry.node() == read.name : selection.has(entry.endpoint.node))
      add(entry.node(), own_checks(view, entry), &entry);
  });
  return all;
}

json consul_nodes_json(const ConsulRead& read, const View& view,
                       const CatalogSelection& selection) {
  const NodeName near = near_node(read, view);
  json all = json::array();
  for (const NodeName& node : catalog_nodes(view)) {
    if (selection.has(node))
      all.insert(node == near ? all.begin() : all.end(), consul_node_json(view, node));
  }
  return all;
}

json node_services_json(const ConsulRead& read, const View& view) {
  const bool by_id = read.of == Of::Node;
  json node = is_catalog_node(view, read.name) ? consul_node_json(view, read.name) : json();
  json services = by_id ? json::object() : json::array();
  each_entry_at(view, read.name, [&](const CatalogEntry& entry) {
    if (node.is_null()) node = entry_node_json(view, entry);
    (by_id ? services[entry.id()] : services.emplace_back()) = consul_service_json(entry);
  });
  if (node.is_null()) return by_id ? json() : json{{"Node", nullptr}, {"Services", nullptr}};
  return {{"Node", std::move(node)}, {"Services", std::move(services)}};
}

// Status uses Serf's numbers: 1 is alive, 3 left, 4 failed. Serf's protocol versions mean nothing
// here, but typed clients reject a member without them.
json consul_member_json(const View& view, const MemberView& member) {
  const int status = member.state == gossip::MemberState::Left     ? 3
                     : member.state == gossip::MemberState::Failed ? 4
                                                                   : 1;
  return {{"Name", member.name},
          {"Addr", member.gossip.host},
          {"Port", member.gossip.port},
          {"Status", status},
          {"ProtocolMin", 0},
          {"ProtocolMax", 0},
          {"ProtocolCur", 0},
          {"DelegateMin", 0},
          {"DelegateMax", 0},
          {"DelegateCur", 0},
          {"Tags",
           {{"role", member.meta.master ? "consul" : "node"},
            {"dc", view.cluster},
            {"id", node_uuid(view, member.name)},
            {"build", member.meta.version},
            {"port", std::to_string(member.meta.rpc.port)},
            {"segment", ""},
            {"vsn", std::to_string(member.meta.protocol.max)}}}};
}

// Empty if there is no coordinator.
std::string leader_address(const View& view) {
  const auto leader = view.members->find(view.coordinator);
  return view.registered && leader != view.members->end() ? leader->second.meta.rpc.text() : "";
}

// The statistics that `consul info` prints. Scripts read them in order to run only on the leader.
json consul_stats_json(const View& view) {
  const bool leads = view.registered && view.coordinator == view.self.name;
  return {{"build", {{"version", view.self.version}}},
          {"consul",
           {{"leader", leads ? "true" : "false"},
            {"leader_addr", leader_address(view)},
            {"server", view.self.master ? "true" : "false"}}}};
}

json consul_self_json(const View& view) {
  const auto self = view.members->find(view.self.name);
  MemberView member = self != view.members->end() ? self->second : MemberView{};
  member.name = view.self.name;
  member.gossip = view.self.gossip;
  return {{"Config",
           {{"Datacenter", view.cluster},
            {"NodeName", view.self.name},
            {"NodeID", node_uuid(view, view.self.name)},
            {"Server", view.self.master},
            {"Revision", "muster"},
            {"Version", view.self.version}}},
          {"DebugConfig", json::object()},
          {"Stats", consul_stats_json(view)},
          {"Member", consul_member_json(view, member)},
          {"Meta", consul_node_json(view, view.self.name)["Meta"]}};
}

json consul_members_json(const ConsulRead& read, const View& view) {
  const bool only_masters = read.of == Of::Peers || read.query.has("wan");
  json all = json::array();
  for (const auto& [name, member] : *view.members) {
    if (only_masters && (!member.meta.master || member.state == gossip::MemberState::Left))
      continue;
    all.push_back(read.of == Of::Peers ? json(member.meta.rpc.text())
                                       : consul_member_json(view, member));
  }
  return all;
}

json body_json(const ConsulRead& read, const View& view, const CatalogSelection& selection) {
  switch (read.of) {
    case Of::Self: return consul_self_json(view);
    case Of::Members:
    case Of::Peers: return consul_members_json(read, view);
    case Of::Leader: return leader_address(view);
    case Of::Datacenters: return json::array({view.cluster});
    case Of::Services: return consul_services_json(view, selection);
    case Of::Nodes: return consul_nodes_json(read, view, selection);
    case Of::Node:
    case Of::NodeServices: return node_services_json(read, view);
    case Of::NodeHealth:
    case Of::State: return consul_checks_json(read, view, selection);
    case Of::Catalog:
    case Of::Health:
    case Of::Checks: break;
  }
  return entries_json(read, view, selection);
}

}  // namespace

std::optional<bool> parse_consul_bool(std::string_view text) {
  const std::string word = lower_case(std::string(text));
  if (listed("1,t,true", word)) return true;
  return listed("0,f,false", word) ? std::optional(false) : std::nullopt;
}

Result<ConsulRead> parse_consul_read(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  const auto* known = std::find_if(kConsulPaths.begin(), kConsulPaths.end(), [&](const auto& one) {
    return one.first.ends_with('/') ? path.starts_with(one.first) : path == one.first;
  });
  if (known == kConsulPaths.end()) return fail(Code::NotFound, "this is not a catalog route");
  auto query = parse_consul_query(target.substr(std::min(target.size(), path.size() + 1)));
  // The parser's error is not returned, because it quotes the query, which may hold a token.
  if (!query)
    return fail(Code::InvalidArgument, "the query is malformed, or has a parameter twice");
  const auto name = percent_decoded(path.substr(known->first.size()));
  const auto index = query->text("index").empty()
                         ? 0
                         : query->number("index", 0, std::numeric_limits<std::uint64_t>::max());
  const auto wait = consul_wait(*query);
  if (const std::string passing = query->text("passing");
      !passing.empty() && !parse_consul_bool(passing))
    return fail(Code::InvalidArgument, "passing must be true or false");
  if (!name) return fail(Code::InvalidArgument, "the name in the path cannot be decoded");
  if (name->empty() && path.ends_with('/'))
    return fail(Code::InvalidArgument, "a name is missing at the end of the path");
  if (!index) return tl::unexpected(index.error());
  if (!wait) return tl::unexpected(wait.error());
  const bool blocks = known->second >= Of::Services;
  return ConsulRead{known->second, lower_case(*name), std::move(*query), blocks ? *index : 0,
                    *wait};
}

bool must_wait(const ConsulRead& read, const View& view) {
  return read.index != 0 && read.index >= index_for(read, view) &&
         read.index <= view.services.index;
}

ApiResponse consul_refusal(int status, std::string_view why) {
  return {status, std::string(kTextType), std::string(why) + "\n"};
}

ApiResponse consul_answer(const ConsulRead& read, const View& view) {
  if (read.of >= Of::Services && !view.services.known()) {
    return consul_refusal(503, "this agent has not received a service list yet");
  }
  const CatalogSelection selection(read, view);
  if (selection.needs_nodes() && view.services.nodes.empty())
    return consul_refusal(503, "this agent has not received the labels of the nodes yet");
  const WallTime contact = std::min(view.now, view.services_stale_since.value_or(view.now));
  return ok_json(body_json(read, view, selection))
      .with("X-Consul-Index", std::to_string(std::max<std::uint64_t>(1, index_for(read, view))))
      .with("X-Consul-KnownLeader", view.services_stale_since ? "false" : "true")
      .with("X-Consul-LastContact", std::to_string((view.now - contact).count()));
}

}  // namespace muster::agent
