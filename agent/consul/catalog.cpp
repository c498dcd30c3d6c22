#include "agent/consul/catalog.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/services.h"
#include "base/problem.h"
#include "base/rng.h"
#include "base/text_list.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::string_view kSerfHealth = "serfHealth";
constexpr std::string_view kReadinessCheck = "readiness";
// The kind of the two checks above. Neither has a probe, and Consul gives such checks no type.
// Process serves as the marker for that.
constexpr ProbeKind kNoType = ProbeKind::Process;

void visit_service(const View& view, const std::string& name, const Service& service,
                   const VisitEntry& visit) {
  for (const auto& [id, one] : service.endpoints) {
    if (!one.registered || view.services.state_of(one) != EndpointState::Stopping)
      visit({name, service.terms, id, one});
  }
}

bool is_down_as(const View& view, const NodeName& node, gossip::MemberState state) {
  const auto down = view.services.down.find(node);
  return down != view.services.down.end() && down->second == state;
}

const ListedNode* find_listed_node(const View& view, const NodeName& node) {
  const auto found = view.services.nodes.find(node);
  return found == view.services.nodes.end() ? nullptr : &found->second;
}

json tagged_addresses_json(std::string_view packed) {
  json out = json::object();
  for (const auto& [name, address] : unpack_pairs(packed)) {
    const std::size_t colon = std::min(address.rfind(':'), address.size());
    std::uint16_t port = 0;
    if (colon < address.size())
      std::from_chars(address.data() + colon + 1, address.data() + address.size(), port);
    out[std::string(name)] = {{"Address", address.substr(0, colon)}, {"Port", port}};
  }
  return out;
}

// `host` is the fallback address for an unknown node.
json node_object(const View& view, const NodeName& node, std::string host, bool is_member) {
  const auto member = view.members->find(node);
  if (const ListedNode* listed = is_member ? find_listed_node(view, node) : nullptr) {
    host = listed->host;
  } else if (is_member && member != view.members->end()) {
    host = member->second.meta.rpc.host;
  }
  return {{"ID", is_member ? node_uuid(view, node) : ""},
          {"Node", node},
          {"Address", host},
          {"Datacenter", view.cluster},
          {"TaggedAddresses", {{"lan", host}, {"wan", host}}},
          {"Meta", packed_pairs_json(is_member ? node_meta(view, node) : "")}};
}

std::string_view consul_check_type(const ListedCheck& check) {
  if (check.id == kNodeMaintenanceCheck || check.id.starts_with(kServiceMaintenanceCheck))
    return "maintenance";
  if (check.kind == ProbeKind::Heartbeat) return "ttl";
  if (check.kind == ProbeKind::Exec) return "script";
  return check.kind == kNoType ? "" : to_text(check.kind);
}

}  // namespace

std::string CatalogEntry::id() const {
  if (endpoint.registered) return endpoint.registered->service.id;
  return endpoint.workload + "-" +
         (endpoint_id < kNotAnInstance ? std::to_string(endpoint_id) : endpoint.address.text());
}

const std::string& CatalogEntry::name() const {
  const ListedRegistration* const registered = endpoint.registered.operator->();
  return registered != nullptr ? registered->service.name : listed_as;
}

const std::string& CatalogEntry::node() const {
  return endpoint.node.empty() ? endpoint.address.host : endpoint.node;
}

void each_entry(const View& view, const VisitEntry& visit) {
  for (const auto& [name, service] : view.services.services)
    visit_service(view, name, service, visit);
}

void each_entry_of(const View& view, std::string_view service, const VisitEntry& visit) {
  const auto found = view.services.services.find(listed_name(service));
  if (found == view.services.services.end()) return;
  const std::string wanted = lower_case(std::string(service));
  visit_service(view, found->first, found->second, [&](const CatalogEntry& entry) {
    if (lower_case(entry.name()) == wanted) visit(entry);
  });
}

void each_entry_at(const View& view, std::string_view node, const VisitEntry& visit) {
  each_entry(view, [&](const CatalogEntry& entry) {
    if (entry.node() == node) visit(entry);
  });
}

bool is_catalog_node(const View& view, const NodeName& node) {
  if (!view.services.nodes.empty())
    return view.services.nodes.contains(node) && !is_down_as(view, node, gossip::MemberState::Left);
  const auto member = view.members->find(node);
  return member != view.members->end() && member->second.state != gossip::MemberState::Left;
}

std::vector<NodeName> catalog_nodes(const View& view) {
  std::vector<NodeName> names;
  for (const auto& [name, node] : view.services.nodes) names.push_back(name);
  if (names.empty()) {
    for (const auto& [name, member] : *view.members) names.push_back(name);
  }
  std::erase_if(names, [&](const NodeName& name) { return !is_catalog_node(view, name); });
  return names;
}

std::string_view node_meta(const View& view, const NodeName& node) {
  const ListedNode* listed = find_listed_node(view, node);
  return listed != nullptr ? std::string_view(listed->meta) : "";
}

std::string node_uuid(const View& view, const NodeName& node) {
  std::string uuid;
  std::uint64_t bits = fnv1a64(node, fnv1a64(view.cluster + "/"));
  for (const char c : std::string_view("xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx")) {
    bits = mix_bits(bits + 1);
    uuid += c == '-' ? c : std::string_view("0123456789abcdef")[bits & 15];
  }
  return uuid;
}

std::vector<ListedCheck> node_checks(const View& view, const NodeName& node) {
  const ListedNode* listed = find_listed_node(view, node);
  const bool alive = (listed == nullptr || listed->alive) && !view.services.down.contains(node);
  std::vector<ListedCheck> checks = registered_node_checks(view, node);
  checks.push_back({std::string(kSerfHealth), "Serf Health Status", "", kNoType,
                    alive ? Health::Passing : Health::Critical,
                    alive ? "the node is alive" : "the node is down"});
  return checks;
}

std::vector<ListedCheck> own_checks(const View& view, const CatalogEntry& entry) {
  const EndpointState state = view.services.state_of(entry.endpoint);
  std::vector<ListedCheck> checks;
  if (entry.endpoint.registered) {
    checks = entry.endpoint.registered->checks;
    // A registered service needs no readiness check, with one exception: it is not ready although
    // its own checks pass, and there is no node list whose checks would show the cause.
    const auto passes = [](const ListedCheck& one) { return one.health == Health::Passing; };
    if (state == EndpointState::Ready || !view.services.nodes.empty() ||
        !std::ranges::all_of(checks, passes))
      return checks;
  }
  checks.push_back({(entry.endpoint.registered ? "readiness:" : "service:") + entry.id(),
                    std::string(kReadinessCheck), "", kNoType,
                    state == EndpointState::Ready ? Health::Passing : Health::Critical,
                    std::string(to_text(state))});
  return checks;
}

json consul_node_json(const View& view, const NodeName& node) {
  return node_object(view, node, "", true);
}

json entry_node_json(const View& view, const CatalogEntry& entry) {
  return node_object(view, entry.node(), entry.endpoint.address.host, !entry.endpoint.node.empty());
}

json consul_service_json(const CatalogEntry& entry) {
  const Endpoint& one = entry.endpoint;
  const Registration* own = one.registered ? &one.registered->service : nullptr;
  json out{{"ID", entry.id()},
           {"Service", entry.name()},
           {"Tags", tags_of(entry.terms, one)},
           {"Address", own != nullptr ? own->host : one.address.host},
           {"Port", one.address.port},
           {"Meta", packed_pairs_json(meta_of(entry.terms, one))},
           {"Weights",
            {{"Passing", own != nullptr ? own->passing_weight : one.weight},
             {"Warning", own != nullptr ? own->warning_weight : 1}}},
           {"EnableTagOverride", own != nullptr && own->tag_override}};
  if (own != nullptr && !own->tagged_addresses.empty())
    out["TaggedAddresses"] = tagged_addresses_json(own->tagged_addresses);
  return out;
}

json consul_check_json(const NodeName& node, const ListedCheck& check, const CatalogEntry* entry) {
  return {{"Node", node},
          {"CheckID", check.id},
          {"Name", check.name},
          {"Status", to_text(check.health)},
          {"Notes", check.notes},
          {"Output", check.output},
          {"ServiceID", entry != nullptr ? entry->id() : ""},
          {"ServiceName", entry != nullptr ? entry->name() : ""},
          {"ServiceTags",
           entry != nullptr ? json(tags_of(entry->terms, entry->endpoint)) : json::array()},
          {"Type", consul_check_type(check)},
          {"Definition", json::object()}};
}

}  // namespace muster::agent
