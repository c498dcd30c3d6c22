#include "discovery/listing.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/hosts.h"
#include "base/text_list.h"
#include "discovery/node_registrations.h"
#include "workloads/spec/container.h"

namespace muster::discovery {
namespace {

// Returns the name of the workload's service. Empty (not listed) if the workload took the name of
// the load balancers' service before that name was reserved.
std::string listed_as(const WorkloadSpec& spec) {
  return service_of(spec) == kRouterService ? "" : std::string(service_of(spec));
}

std::string listed_as(const ClusterState& state, const std::string& workload) {
  const auto record = state.workloads.find(workload);
  return record == state.workloads.end() ? "" : listed_as(record->second.spec);
}

std::uint32_t weight_of(const WorkloadSpec& spec) {
  return spec.service ? spec.service->weight : kDefaultWeight;
}

EndpointId id_of(const std::string& owner, const Address& address) {
  return kNotAnInstance | fnv1a64(address.text(), fnv1a64(owner));
}

std::uint32_t restarts(const NodeRecord& node) {
  return node.shutdown_notice ? node.shutdown_notice->return_within_ms : 0;
}

// The fields of a node that affect its endpoints.
auto endpoint_fields(const NodeRecord& node) {
  return std::tuple(node.state, restarts(node), node.info.rpc.host, node.info.router_metrics);
}

bool is_standby(const Placement& placement, const WorkloadSpec& spec) {
  return spec.group && !(placement.active && placement.status.standing == Standing::Active);
}

EndpointState state_of(const Placement& placement, const WorkloadSpec& spec,
                       const NodeRecord& node) {
  if (node.state == NodeState::Left) return EndpointState::Stopping;
  if (placement.lost || node.state == NodeState::Failed) return EndpointState::NodeFailed;
  if (placement.wanted == Wanted::Stop) return EndpointState::Stopping;
  switch (placement.status.phase) {
    case Phase::Pending:
    case Phase::Starting: return EndpointState::Starting;
    case Phase::Running: return EndpointState::NotReady;
    case Phase::Backoff:
    case Phase::Refused: return EndpointState::Backoff;
    case Phase::Done:
    case Phase::Stopping:
    case Phase::Stopped: return EndpointState::Stopping;
    case Phase::Ready: break;
  }
  return is_standby(placement, spec) ? EndpointState::Standby : EndpointState::Ready;
}

// Returns the host of the instance's endpoint. A container may be published on a single address.
// The result is empty if no other node can reach that address.
std::string served_at(const Placement& placement, const WorkloadSpec& spec,
                      const NodeRecord& node) {
  const std::string& own = node.info.rpc.host;
  const auto port = workloads::published_as(spec, placement.port);
  if (!port || port->address.empty() || is_wildcard_host(port->address)) return own;
  return is_loopback(port->address) && !is_loopback(own) ? "" : port->address;
}

// Returns 0 if the endpoints have different ports. Pre: the service has an endpoint.
std::uint16_t common_port(const Service& service) {
  const std::uint16_t port = service.endpoints.begin()->second.address.port;
  const auto has_it = [&](const auto& one) { return one.second.address.port == port; };
  return std::all_of(service.endpoints.begin(), service.endpoints.end(), has_it) ? port : 0;
}

template <class Entry>
auto* value_of(const Entry* entry) {
  return entry == nullptr ? nullptr : &entry->second;
}

}  // namespace

void Listing::follow(const ClusterState& state) {
  std::set<InstanceId> instances;
  std::set<std::string> services;
  const auto mark_changed = [&](const Placements& all) {
    for (const Placement* placement : all) {
      if (placement->port != 0) instances.insert(placement->instance);
    }
  };
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    const auto* either = is != nullptr ? is : was;
    if (either->second.port == 0) return;
    instances.insert(either->first);
  });
  // IDs of changed services; "" is the node itself
  std::map<NodeName, std::set<std::string>> owners;
  const auto note_owner = [&](const NodeName& node, const std::string& id) {
    owners[node].insert(id);
    registering_.insert(node);
  };
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    owners[(is != nullptr ? is : was)->first].insert("");
    if (was != nullptr && is != nullptr &&
        endpoint_fields(was->second) == endpoint_fields(is->second))
      return;
    if (const auto* either = is != nullptr ? is : was)
      mark_changed(placements_on(state, either->first));
    follow_node(value_of(was), value_of(is));
  });
  std::set<std::string> probed;  // workloads whose external endpoints may have changed state
  state.checks.changes_since(state_.checks, [&](const auto* was, const auto* is) {
    const CheckSpec& spec = (is != nullptr ? is : was)->second.spec;
    if (!spec.workload.empty()) probed.insert(spec.workload);
    for (const auto* one : {was, is}) {  // a check may move to another service
      if (one != nullptr && one->second.spec.registered)
        note_owner(one->second.spec.registered->node, one->second.spec.registered->service_id);
    }
  });
  state.registrations.changes_since(state_.registrations, [&](const auto* was, const auto* is) {
    const Registration& either = (is != nullptr ? is : was)->second;
    note_owner(either.node, either.id);
    if (was == nullptr) return;
    const std::string service = listed_name(was->second.name);
    if (is != nullptr && listed_name(is->second.name) == service) return;
    erase(service, registered_endpoint_id(was->second.node, was->second.id));
    services.insert(service);
  });
  for (const auto& [node, ids] : owners) follow_registered(node, ids, state, services, instances);
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    mark_changed(placements_of(state, (is != nullptr ? is : was)->first));
    follow_workload(was != nullptr ? &was->second.spec : nullptr,
                    is != nullptr ? &is->second.spec : nullptr);
    if (was != nullptr) services.insert(listed_as(was->second.spec));
    if (is != nullptr) services.insert(listed_as(is->second.spec));
    if (is != nullptr && !is->second.spec.external.empty()) probed.insert(is->first);
  });
  for (const std::string& workload : probed) follow_external(workload, state);
  for (const InstanceId instance : instances) follow_instance(instance, state);
  services.erase("");
  for (const std::string& service : services) update_terms(service, state);
  state_.placements = state.placements;
  state_.nodes = state.nodes;
  state_.workloads = state.workloads;
  state_.checks = state.checks;
  state_.registrations = state.registrations;
}

bool Listing::is_critical(const NodeName& node) const {
  const auto listed = nodes_.find(node);
  return listed != nodes_.end() && worst_of(listed->second.checks) == Health::Critical;
}

void Listing::follow_registered(const NodeName& node, const std::set<std::string>& owners,
                                const ClusterState& state, std::set<std::string>& services,
                                std::set<InstanceId>& instances) {
  const auto record = state.nodes.find(node);
  if (record == state.nodes.end()) return static_cast<void>(nodes_.erase(node));
  ChecksByOwner checks = listed_checks(state, node);
  const Health node_health = worst_of(checks[""]);
  if (is_critical(node) != (node_health == Health::Critical)) {
    for (const Placement* placement : placements_on(state, node)) {
      if (placement->port != 0) instances.insert(placement->instance);
    }
  }
  if (record->second.state == NodeState::Left) {
    nodes_.erase(node);
  } else if (ListedNode listed = listed_node(record->second, checks[""]);
             !nodes_.contains(node) || nodes_.at(node) != listed) {
    nodes_.put(node, std::move(listed));
  }
  const auto follow = [&](const std::string& key, const Registration& one) {
    const std::string service = listed_name(one.name);
    put(service, registered_endpoint_id(node, one.id),
        registered_endpoint(one, std::move(checks[one.id]), record->second, node_health));
    const auto before = state_.registrations.find(key);
    if (before == state_.registrations.end() || before->second != one) services.insert(service);
  };
  if (!owners.contains("")) {
    for (const std::string& id : owners) {
      const auto found = state.registrations.find(registration_key(node, id));
      if (found != state.registrations.end()) follow(found->first, found->second);
    }
    return;
  }
  const std::string prefix = registration_key(node, "");
  for (auto at = state.registrations.lower_bound(prefix);
       at != state.registrations.end() && at->first.starts_with(prefix); ++at)
    follow(at->first, at->second);
}

void Listing::follow_node(const NodeRecord* was, const NodeRecord* is) {
  const std::string service(kRouterService);
  if (was != nullptr) erase(service, id_of(was->info.name, was->info.router_metrics));
  if (is != nullptr && is->info.router_metrics.port != 0 && is->state != NodeState::Left) {
    const NodeInfo& info = is->info;
    const bool alive = is->state == NodeState::Alive;
    put(service, id_of(info.name, info.router_metrics),
        {service, info.name, info.router_metrics, kDefaultWeight,
         alive ? EndpointState::Ready : EndpointState::NodeFailed, restarts(*is)});
  }
  const auto listed = services_.find(service);
  if (listed != services_.end() && listed->second.endpoints.empty()) services_.erase(service);
}

void Listing::follow_workload(const WorkloadSpec* was, const WorkloadSpec* is) {
  const std::string before = was != nullptr ? listed_as(*was) : "";
  if (was != nullptr && !before.empty()) {
    workloads_[before].erase(was->name);
    for (const Address& address : was->external) erase(before, id_of(was->name, address));
  }
  if (is == nullptr) return;
  if (const std::string service = listed_as(*is); !service.empty())
    workloads_[service].insert(is->name);
}

void Listing::follow_external(const std::string& workload, const ClusterState& state) {
  const std::string service = listed_as(state, workload);
  if (service.empty()) return;
  const WorkloadSpec& spec = state.workloads.at(workload).spec;
  const bool is_probed = !endpoint_checks(spec).empty();
  for (const Address& address : spec.external) {
    const auto check = state.checks.find(endpoint_check_name(workload, address));
    const bool exists = check != state.checks.end();
    const bool waits = exists ? !check->second.has_result() : is_probed;
    const bool fails = exists && check->second.state == CheckState::Failing;
    put(service, id_of(workload, address),
        {workload, "", address, weight_of(spec),
         waits   ? EndpointState::Starting
         : fails ? EndpointState::NotReady
                 : EndpointState::Ready});
  }
}

void Listing::follow_instance(InstanceId instance, const ClusterState& state) {
  const auto is = state.placements.find(instance);
  const bool there = is != state.placements.end() && is->second.status.phase != Phase::Done &&
                     state.nodes.contains(is->second.node);
  const std::string service = there ? listed_as(state, is->second.workload) : "";
  if (const auto was = state_.placements.find(instance); was != state_.placements.end()) {
    const std::string before = listed_as(state_, was->second.workload);
    if (before != service) erase(before, instance);
  }
  if (service.empty()) return;
  const Placement& placement = is->second;
  const WorkloadSpec& spec = state.workloads.at(placement.workload).spec;
  const NodeRecord& node = state.nodes.at(placement.node);
  const std::string host = served_at(placement, spec, node);
  if (host.empty()) return erase(service, instance);
  const EndpointState own = state_of(placement, spec, node);
  const bool timed_out = own == EndpointState::NotReady && placement.status.timed_out &&
                         !is_standby(placement, spec) && !is_critical(placement.node);
  put(service, instance,
      {placement.workload,
       placement.node,
       {host, placement.port},
       weight_of(spec),
       own == EndpointState::Ready && is_critical(placement.node) ? EndpointState::NotReady : own,
       restarts(node),
       placement.ports,
       placement.index,
       {},
       timed_out});
}

// A workload that leaves a key at its default takes the value of the service's other workloads. The
// state machine has already refused conflicting values.
void Listing::update_terms(const std::string& service, const ClusterState& state) {
  if (workloads_[service].empty()) {
    workloads_.erase(service);
    const auto listed = services_.find(service);
    const auto is_registered = [](const auto& one) { return one.second.registered.has_value(); };
    if (listed == services_.end() || std::none_of(listed->second.endpoints.begin(),
                                                  listed->second.endpoints.end(), is_registered)) {
      services_.erase(service);
    } else {
      const ServiceSettings terms{.port = common_port(listed->second)};
      if (listed->second.terms != terms) services_[service].terms = terms;
    }
    return;
  }
  ServiceSettings terms;
  Duration stop_grace = std::chrono::milliseconds(1);
  for (const std::string& workload : workloads_[service]) {
    const WorkloadRecord& record = state.workloads.at(workload);
    terms.port = service_port(record.spec);
    stop_grace = std::max(stop_grace, request_grace_of(record.spec));
    if (terms.ports.empty()) terms.ports = further_service_ports(record.spec);
    WorkloadTags tags{workload, record.spec.service ? pack_texts(record.spec.service->tags) : "",
                      pack_pairs(record.spec.labels)};
    if (!tags.tags.empty() || !tags.meta.empty()) terms.tagged.push_back(std::move(tags));
    if (!record.spec.service) continue;
    const ServiceSpec& own = *record.spec.service;
    terms.address_number = std::max(terms.address_number, record.address_number);
    terms.address_port = std::max(terms.address_port, own.port);
    terms.balance = std::max(terms.balance, own.balance);
    terms.protocol = std::max(terms.protocol, own.protocol);
    terms.slow_start = std::max(terms.slow_start, own.slow_start);
    terms.outlier_threshold = {
        std::max(terms.outlier_threshold.percent, own.outlier_threshold.percent),
        terms.outlier_threshold.is_off || own.outlier_threshold.is_off};
    terms.sticky = std::max(terms.sticky, own.sticky);
    if (own.tls) terms.tls = own.tls;
    terms.listen = std::max(terms.listen, own.listen);
    terms.publish_not_ready = terms.publish_not_ready || own.publish_not_ready;
    terms.routes.insert(terms.routes.end(), own.routes.begin(), own.routes.end());
  }
  if (terms.address_number != 0 && terms.address_port == 0) {
    terms.address_port = terms.port != 0 ? terms.port : kDefaultServicePort;
  }
  if ((!terms.routes.empty() || terms.listen != 0) && stop_grace != kDefaultRequestGrace)
    terms.stop_grace = stop_grace;
  std::sort(terms.routes.begin(), terms.routes.end());
  terms.routes.erase(std::unique(terms.routes.begin(), terms.routes.end()), terms.routes.end());
  std::set<std::string> with_options;
  for (const HttpRoute& route : terms.routes) {
    if (route.options != RouteOptions{}) with_options.insert(route.canonical());
  }
  std::erase_if(terms.routes, [&](const HttpRoute& route) {
    return route.options == RouteOptions{} && with_options.contains(route.canonical());
  });
  services_[service].terms = std::move(terms);
}

void Listing::put(const std::string& service, EndpointId id, Endpoint endpoint) {
  if (const auto listed = services_.find(service); listed != services_.end()) {
    const auto known = listed->second.endpoints.find(id);
    if (known != listed->second.endpoints.end() && known->second == endpoint) return;
  }
  services_[service].endpoints.put(id, std::move(endpoint));
}

void Listing::erase(std::string_view service, EndpointId id) {
  if (Service* listed = services_.edit(service)) listed->endpoints.erase(id);
}

}  // namespace muster::discovery
