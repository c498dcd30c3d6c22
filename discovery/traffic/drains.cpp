#include "discovery/traffic/drains.h"

#include <algorithm>

namespace muster::discovery {
namespace {

bool has_ready_instance(const ServiceList& list, const Drain& drain) {
  const Service* service = list.find(drain.service);
  return service != nullptr &&
         std::any_of(service->endpoints.begin(), service->endpoints.end(), [&](const auto& one) {
           return list.state_of(one.second) == EndpointState::Ready;
         });
}

}  // namespace

bool is_still_listed(const ServiceList& list, const Drain& drain) {
  const Service* service = list.find(drain.service);
  if (service == nullptr) return false;
  const auto endpoint = service->endpoints.find(drain.instance);
  return endpoint != service->endpoints.end() &&
         list.state_of(endpoint->second) == EndpointState::Ready;
}

std::vector<std::string> awaited_servers(const ServiceList& list, const Drain& drain,
                                         const std::vector<Pool>& pools) {
  const std::optional<IpAddress> ip = parse_ip(drain.address.host);
  std::vector<std::string> servers;
  for (const Pool& pool : pools) {
    if (!ip || (pool.tcp && !has_ready_instance(list, drain))) continue;
    const NamedPort* named = find_port(drain.ports, pool.port);
    const std::uint16_t port = named != nullptr ? named->port : drain.address.port;
    servers.push_back(pool.name + "/" + pool.server_name({*ip, port}));
  }
  return servers;
}

std::set<Peer> awaited_peers(const ServiceList& list, const Drain& drain,
                             const Containers& containers) {
  const std::optional<IpAddress> ip = parse_ip(drain.address.host);
  if (!ip || !has_ready_instance(list, drain)) return {};
  std::set<Peer> peers;
  const auto add = [&](std::uint16_t port) {
    const Peer outer{*ip, port};
    peers.insert(outer);
    if (const auto inner = containers.find(outer); inner != containers.end())
      peers.insert(inner->second);
  };
  add(drain.address.port);
  for (const NamedPort& one : drain.ports) add(one.port);
  return peers;
}

}  // namespace muster::discovery
