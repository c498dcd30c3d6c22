#include "discovery/traffic/stale_peers.h"

#include <algorithm>

namespace muster::discovery {
namespace {

std::vector<Peer> peers_of(const Endpoint& endpoint) {
  const auto ip = parse_ip(endpoint.address.host);
  if (!ip) return {};
  std::vector<Peer> peers{{*ip, endpoint.address.port}};
  for (const NamedPort& one : endpoint.ports) peers.push_back({*ip, one.port});
  return peers;
}

template <class Test>
bool any_endpoint(const Service* service, const Test& test) {
  return service != nullptr && std::any_of(service->endpoints.begin(), service->endpoints.end(),
                                           [&](const auto& one) { return test(one.second); });
}

}  // namespace

Detours detours_around(const std::set<NodeName>& suspects, const ServiceList& list,
                       const Naming& naming, const Containers& containers) {
  Detours detours;
  for (const auto& [name, service] : list.services) {
    const auto address = service_ip(service.terms, naming);
    if (!address) continue;
    for (const auto& [port_name, port] : address_ports(service.terms)) {
      Detour detour;
      for (const auto& [id, one] : service.endpoints) {
        const auto ip = suspects.contains(one.node) ? parse_ip(one.address.host) : std::nullopt;
        if (ip) detour.from.insert({*ip, one.port_named(port_name)});
      }
      if (detour.from.empty()) break;
      for (const Backend& one : backends_of(list, service, port_name)) {
        const Peer outer{one.ip, one.port};
        if (one.ip.six != address->six || detour.from.contains(outer)) continue;
        const auto inner = containers.find(outer);
        detour.to.push_back(inner != containers.end() ? inner->second : outer);
      }
      if (!detour.to.empty()) detours[{*address, port}] = std::move(detour);
    }
  }
  return detours;
}

// A member counts as demoted only once its successor serves. Until then a standby may still be
// reading from it.
std::set<Peer> StalePeerTracker::take_demoted(const std::string& name, const Service* was,
                                              const Service* is) {
  const auto is_standby = [](const Endpoint& one) { return one.state == EndpointState::Standby; };
  if (!were_active_.contains(name) && !any_endpoint(was, is_standby) &&
      !any_endpoint(is, is_standby))
    return {};
  std::set<Peer> demoted;
  std::set<EndpointId>& former = were_active_[name];
  if (was != nullptr) {
    for (const auto& [id, one] : was->endpoints) {
      if (one.state == EndpointState::Ready) former.insert(id);
    }
  }
  std::erase_if(former, [&](EndpointId id) {
    if (is == nullptr || !is->endpoints.contains(id)) return true;
    const Endpoint& own = is->endpoints.at(id);
    if (!is_standby(own)) return own.state == EndpointState::Ready;
    const bool has_successor = any_endpoint(is, [&](const Endpoint& other) {
      return other.state == EndpointState::Ready && other.workload == own.workload;
    });
    if (!has_successor) return false;
    for (const Peer& peer : peers_of(own)) demoted.insert(peer);
    return true;
  });
  if (former.empty()) were_active_.erase(name);
  return demoted;
}

// Returns the endpoints on failed nodes. It leaves out addresses that another instance has taken
// over, and endpoints on this node, which knows that it has not failed.
std::set<Peer> StalePeerTracker::dead_of(const ServiceList& list, const Service* service) const {
  std::set<Peer> dead;
  for (const bool failed : {true, false}) {
    if (service == nullptr || (!failed && dead.empty())) break;
    for (const auto& [id, one] : service->endpoints) {
      if ((list.state_of(one) == EndpointState::NodeFailed) != failed || one.node == self_)
        continue;
      // A service with its own host may run elsewhere than on the node at which it is registered.
      if (failed && one.registered && !one.registered->service.host.empty()) continue;
      for (const Peer& peer : peers_of(one)) {
        if (failed) dead.insert(peer);
        if (!failed) dead.erase(peer);
      }
    }
  }
  return dead;
}

StalePeers StalePeerTracker::follow(const ServiceList& list) {
  StalePeers stale;
  list.changes_since(before_, [&](const std::string& name) {
    const Service* was = before_.find(name);
    const Service* is = list.find(name);
    std::set<Peer> dead = dead_of(list, is);
    for (const Peer& one : dead_of(before_, was)) dead.erase(one);
    stale.dead.merge(dead);
    stale.dead.merge(take_demoted(name, was, is));
    if (was == nullptr || !service_ip(was->terms, naming_)) return;
    const bool same_address =
        is != nullptr && is->terms.address_number == was->terms.address_number;
    const NamedPorts ports_now = same_address ? address_ports(is->terms) : NamedPorts();
    for (const NamedPort& port : address_ports(was->terms)) {
      std::set<Peer> unlisted;
      for (const Backend& one : backends_of(before_, *was, port.name))
        unlisted.insert({one.ip, one.port});
      if (std::ranges::count(ports_now, port) != 0) {
        for (const Backend& one : backends_of(list, *is, port.name))
          unlisted.erase({one.ip, one.port});
      }
      stale.unlisted.merge(unlisted);
    }
  });
  before_ = list;
  return stale;
}

}  // namespace muster::discovery
