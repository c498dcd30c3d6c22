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
  return endpoint != service->endpoints.end() && list.may_get_traffic(endpoint->second);
}

bool is_in_use(const ServiceList& list, const Drain& drain, const ServersInUse& open) {
  const std::optional<IpAddress> ip = parse_ip(drain.address.host);
  const bool is_served = has_ready_instance(list, drain);
  const bool is_deleted = list.find(drain.service) == nullptr;
  const auto is_open = [&](std::uint16_t port) {
    const std::string address = Address{ip->text(), port}.text();
    return (open.http.contains(address) && (is_served || is_deleted)) ||
           (open.tcp.contains(address) && is_served);
  };
  return ip && (is_open(drain.address.port) ||
                std::ranges::any_of(drain.ports, is_open, &NamedPort::port));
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
