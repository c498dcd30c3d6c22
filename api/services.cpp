#include "api/services.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "base/problem.h"
#include "base/text_list.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// Empty if this agent knows of no critical registered check for the endpoint.
std::string why_checks_fail(const View& view, const Endpoint& endpoint) {
  std::vector<ListedCheck> checks = registered_node_checks(view, endpoint.node);
  if (endpoint.registered)
    checks.insert(checks.end(), endpoint.registered->checks.begin(),
                  endpoint.registered->checks.end());
  const auto critical = std::ranges::find(checks, Health::Critical, &ListedCheck::health);
  if (critical == checks.end()) return "";
  return "a check is critical: see `muster why check " +
         registered_check_name(endpoint.node, critical->id) + "`";
}

std::string why_listed(const View& view, const ServiceSettings& terms, const Endpoint& endpoint) {
  switch (view.services.state_of(endpoint)) {
    case EndpointState::Ready: break;
    case EndpointState::Starting: return "it is starting";
    case EndpointState::NotReady:
      if (std::string why = why_checks_fail(view, endpoint); !why.empty()) return why;
      if (endpoint.registered) return "a check of its node fails, or its weight is 0";
      if (endpoint.timed_out)
        return "its probe times out; it gets traffic while no instance is ready";
      if (!endpoint.node.empty()) return "it runs, and is not ready";
      return "its probe fails: see `muster why check " +
             endpoint_check_name(endpoint.workload, endpoint.address) + "`";
    case EndpointState::Backoff: return "it has exited, and waits to be restarted";
    case EndpointState::Stopping:
      if (endpoint.registered) return endpoint.node + " has left";
      return "it is being stopped; open connections continue";
    case EndpointState::Standby: return "it is not the active member of its group";
    case EndpointState::NodeFailed:
      return endpoint.node + " has failed, says " +
             (endpoint.state == EndpointState::NodeFailed ? "the coordinator"
                                                          : "this agent's gossip");
  }
  const auto ip = parse_ip(endpoint.address.host);
  if (const auto address = discovery::service_ip(terms, view.naming);
      ip && address && ip->six != address->six) {
    return "the service IP does not lead to it: only one of the two is IPv6";
  }
  if (endpoint.node.empty()) return "it is external, and no probe of it fails";
  if (!ip && endpoint.registered && !endpoint.registered->service.host.empty())
    return "it is ready; load balancers and service IPs need a numeric address";
  if (!ip) {
    return "it is ready; DNS, load balancers and service IPs need a numeric node.address there";
  }
  const auto member = view.members->find(endpoint.node);
  if (member == view.members->end() || member->second.state != gossip::MemberState::Failed) {
    return "it is ready";
  }
  if (endpoint.return_within_ms != 0)
    return "it was ready, and the agent of " + endpoint.node + " restarts";
  return "it was ready; gossip cannot reach " + endpoint.node +
         ", but this agent may be cut off itself";
}

json service_json(const View& view, const std::string& name, const Service& service) {
  json endpoints = json::array();
  std::size_t ready = 0;
  for (const auto& [id, one] : service.endpoints) {
    const EndpointState state = view.services.state_of(one);
    ready += state == EndpointState::Ready ? 1U : 0U;
    endpoints.push_back({{"instance", id >= kNotAnInstance ? json() : json(id)},
                         {"workload", one.workload},
                         {"node", one.node.empty() ? json() : json(one.node)},
                         {"address", one.address.host},
                         {"port", one.address.port},
                         {"ports", ports_json(one.ports)},
                         {"index", one.index ? json(*one.index) : json()},
                         {"published", view.services.is_published(service.terms, one)},
                         {"weight", one.weight},
                         {"id", one.registered ? json(one.registered->service.id) : json()},
                         {"tags", tags_of(service.terms, one)},
                         {"meta", packed_pairs_json(meta_of(service.terms, one))},
                         {"ready", state == EndpointState::Ready},
                         {"state", to_text(state)},
                         {"why", why_listed(view, service.terms, one)}});
  }
  const ServiceSettings& terms = service.terms;
  json routes = json::array();
  for (const HttpRoute& one : terms.routes) {
    routes.push_back({{"host", one.host.empty() ? "*" : one.host}, {"path", one.path}});
  }
  const auto address = discovery::service_ip(terms, view.naming);
  const char* lacks =
      view.naming.range ? "services.range is too small" : "services.range is not set here";
  return {{"name", name},
          {"host", discovery::host_of(name, view.naming)},
          {"port", terms.port == 0 ? json() : json(terms.port)},
          {"address", address ? json(address->text()) : json()},
          {"address_port", address ? json(terms.address_port) : json()},
          {"ports", ports_json(terms.ports)},
          {"listen", terms.listen == 0 ? json() : json(terms.listen)},
          {"why_no_address", !address && terms.address_number != 0 ? json(lacks) : json()},
          {"balance", to_text(terms.balance)},
          {"protocol", to_text(terms.protocol)},
          {"routes", std::move(routes)},
          {"ready", ready},
          {"endpoints", std::move(endpoints)}};
}

ApiResponse service_list_response(json body, const View& view) {
  body["stale"] = view.services_stale_since.has_value();
  body["index"] = view.services.index;
  return ok_json(body).with(kIndexHeader, std::to_string(view.services.index));
}

}  // namespace

ApiResponse no_service_list() {
  return problem(503, "no list of services yet", "this agent has not received a service list yet",
                 "try again in a second; `muster status` says whether it is registered");
}

ApiResponse service_list(const ViewRead& read) {
  const View& view = read.view;
  if (!view.services.known()) return no_service_list();
  json list = json::array();
  for (const auto& [name, service] : view.services.services) {
    list.push_back(service_json(view, name, service));
  }
  return service_list_response({{"services", std::move(list)}}, view);
}

ApiResponse one_service(const ViewRead& read) {
  const View& view = read.view;
  if (!view.services.known()) return no_service_list();
  const Service* service = view.services.find(read.name);
  if (service != nullptr)
    return service_list_response(service_json(view, read.name, *service), view);
  return problem(404, "not found", "no service is named " + in_quotes(read.name),
                 "`muster services` lists all services: workloads with a port")
      .with(kIndexHeader, std::to_string(view.services.index));
}

// An unknown service gives an empty list, because Prometheus keeps its old targets after an error.
ApiResponse service_targets(const ViewRead& read) {
  const View& view = read.view;
  if (!view.services.known()) return no_service_list();
  const std::string name = read.query.text("service");
  json groups = json::array();
  const Service* service = view.services.find(name);
  if (service == nullptr) return ok_json(groups);
  for (const auto& [id, one] : service->endpoints) {
    const EndpointState state = view.services.state_of(one);
    const bool runs = state == EndpointState::Ready || state == EndpointState::NotReady ||
                      state == EndpointState::Standby;
    if (!runs || one.address.port == 0) continue;
    groups.push_back({{"targets", {one.address.text()}},
                      {"labels",
                       {{"__meta_muster_cluster", view.cluster},
                        {"__meta_muster_service", name},
                        {"__meta_muster_workload", one.workload},
                        {"__meta_muster_node", one.node},
                        {"__meta_muster_state", to_text(state)}}}});
  }
  return ok_json(groups);
}

const std::vector<ListedCheck>& registered_node_checks(const View& view, const NodeName& node) {
  static const std::vector<ListedCheck> none;
  const auto listed = view.services.nodes.find(node);
  return listed != view.services.nodes.end() ? listed->second.checks : none;
}

json packed_pairs_json(std::string_view packed) {
  json out = json::object();
  for (const auto& [key, value] : unpack_pairs(packed)) out[std::string(key)] = value;
  return out;
}

}  // namespace muster::agent
