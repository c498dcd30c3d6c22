#include "discovery/service_list.h"

#include <algorithm>
#include <utility>

namespace muster::discovery {

const Service* ServiceList::find(std::string_view name) const {
  const auto found = services.find(name);
  return found == services.end() ? nullptr : &found->second;
}

std::uint64_t ServiceList::index_of(std::string_view name) const {
  const auto found = changed.find(name);
  return found == changed.end() ? last_ended : found->second;
}

const Endpoint* ServiceList::find_registered(const NodeName& node, std::string_view id) const {
  const auto name = registered.find(registration_key(node, id));
  const Service* service = name == registered.end() ? nullptr : find(name->second);
  if (service == nullptr) return nullptr;
  const auto found = service->endpoints.find(registered_endpoint_id(node, id));
  return found != service->endpoints.end() && found->second.registered ? &found->second : nullptr;
}

EndpointState ServiceList::state_of(const Endpoint& endpoint) const {
  const auto gone = down.find(endpoint.node);
  if (gone == down.end()) return endpoint.state;
  const bool left = gone->second == gossip::MemberState::Left;  // its instances are still draining
  return left ? EndpointState::Stopping : EndpointState::NodeFailed;
}

bool ServiceList::may_get_traffic(const Endpoint& endpoint) const {
  const EndpointState state = state_of(endpoint);
  return state == EndpointState::Ready || (state == EndpointState::NotReady && endpoint.timed_out);
}

bool ServiceList::is_published(const ServiceSettings& terms, const Endpoint& endpoint) const {
  const EndpointState state = state_of(endpoint);
  return state == EndpointState::Ready ||
         (terms.publish_not_ready && state != EndpointState::Stopping &&
          state != EndpointState::NodeFailed);
}

NamedPorts address_ports(const ServiceSettings& terms) {
  NamedPorts ports{{"", terms.address_port}};
  for (const NamedPort& one : terms.ports) {
    if (one.port != 0 && std::ranges::count(ports, one.port, &NamedPort::port) == 0)
      ports.push_back(one);
  }
  return ports;
}

std::vector<Backend> backends_of(const ServiceList& list, const Service& service,
                                 std::string_view port) {
  std::vector<Backend> all;
  std::vector<Backend> timed_out;
  for (const auto& [id, endpoint] : service.endpoints) {
    if (!list.may_get_traffic(endpoint)) continue;
    const auto ip = parse_ip(endpoint.address.host);
    const std::uint16_t number = endpoint.port_named(port);
    if (ip && number != 0)
      (endpoint.timed_out ? timed_out : all).push_back({*ip, number, endpoint.weight});
  }
  if (all.empty()) all = std::move(timed_out);
  std::sort(all.begin(), all.end());
  const auto same = [](const Backend& a, const Backend& b) {
    return a.ip == b.ip && a.port == b.port;
  };
  all.erase(std::unique(all.begin(), all.end(), same), all.end());
  return all;
}

std::uint32_t usable_addresses(const IpPrefix& range) {
  const std::size_t bits = 8 * range.ip.size() - range.length;
  if (bits >= 32) return UINT32_MAX;
  return bits < 2 ? 0 : (std::uint32_t{1} << bits) - 2;
}

std::optional<IpAddress> service_ip(const ServiceSettings& terms, const Naming& naming) {
  if (terms.address_number == 0 || !naming.range) return std::nullopt;
  IpAddress ip = naming.range->ip;
  if (terms.address_number > usable_addresses(*naming.range)) return std::nullopt;
  for (std::size_t i = 0; i < 4; ++i) {
    ip.bytes[ip.size() - 1 - i] |= static_cast<std::uint8_t>(terms.address_number >> (8 * i));
  }
  return ip;
}

std::string host_of(std::string_view service, const Naming& naming) {
  return std::string(service) + ".service." + naming.domain;
}

std::string variable_of(std::string_view service) {
  std::string name = "MUSTER_SERVICE_";
  for (const char c : service) {
    name += c >= 'a' && c <= 'z'   ? static_cast<char>(c - 'a' + 'A')
            : c >= '0' && c <= '9' ? c
                                   : '_';
  }
  return name;
}

std::string reached_at(std::string_view service, const ServiceSettings& terms,
                       const Naming& naming) {
  const std::uint16_t port = service_ip(terms, naming) ? terms.address_port : terms.port;
  return host_of(service, naming) + (port == 0 ? "" : ":" + std::to_string(port));
}

}  // namespace muster::discovery
