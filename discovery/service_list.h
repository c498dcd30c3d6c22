// The services and their endpoints, as one agent knows them.
//
// A plain value. Copying it costs only a few pointers, so each thread reads its own. All code that
// directs clients to endpoints uses state_of().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cow_map.h"
#include "base/ip_address.h"
#include "base/model/gossip.h"
#include "base/model/service.h"

namespace muster::discovery {

// The settings that determine the names and addresses of services on this node.
struct Naming {
  std::string domain = "muster";
  std::optional<IpPrefix> range{};  // the range of service IPs; empty if this node has none
  Address dns{};                    // the address of the agent's DNS server; empty if it is off
  bool operator==(const Naming&) const = default;
};

struct ServiceList {
  Services services;  // as the coordinator sent them
  // nodes that are Failed or Left, according to this agent's gossip
  CowMap<NodeName, gossip::MemberState> down;
  // Increases with every change, also across restarts, because it is never below the wall clock in
  // milliseconds. 0 if this agent has never had a list.
  std::uint64_t index = 0;
  CowMap<std::string, std::uint64_t> changed;   // the index of each service's last change
  std::uint64_t last_ended = 0;                 // the index at which a service was last removed
  CowMap<std::string, std::string> registered;  // service names by registration_key()
  ListedNodes nodes;  // empty unless this agent requests the nodes; never stored on disk
  std::uint64_t nodes_index = 0;  // the index of the last change of `nodes`

  [[nodiscard]] bool known() const { return index != 0; }
  [[nodiscard]] const Service* find(std::string_view name) const;  // null if there is none
  // The index of the service's last change. Also works for a service that does not exist.
  [[nodiscard]] std::uint64_t index_of(std::string_view name) const;
  [[nodiscard]] EndpointState state_of(const Endpoint& endpoint) const;
  // Returns null if there is no such registration.
  [[nodiscard]] const Endpoint* find_registered(const NodeName& node, std::string_view id) const;
  // True if load balancers and service IPs may use the endpoint: it is ready, or only timed out.
  [[nodiscard]] bool may_get_traffic(const Endpoint& endpoint) const;
  // True if DNS and templates list the endpoint.
  [[nodiscard]] bool is_published(const ServiceSettings& terms, const Endpoint& endpoint) const;

  // Calls visit(name) for each service that may have changed since `before`, an earlier version of
  // this list.
  template <class Visit>
  void changes_since(const ServiceList& before, const Visit& visit) const {
    changed.changes_since(before.changed, [&](const auto* was, const auto* is) {
      visit((is != nullptr ? is : was)->first);
    });
  }
};

// A destination for connections.
struct Backend {
  IpAddress ip;
  std::uint16_t port = 0;
  std::uint32_t weight = 0;
  auto operator<=>(const Backend&) const = default;
  [[nodiscard]] std::string text() const { return Address{ip.text(), port}.text(); }
};
// Returns the service's endpoints that are ready and have a numeric address, sorted and without
// duplicates. If none is ready, it returns those that have only timed out. `port` is the name of a
// port, or empty for the main port.
[[nodiscard]] std::vector<Backend> backends_of(const ServiceList& list, const Service& service,
                                               std::string_view port = {});
// Returns all ports of the service IP. The main port comes first, with an empty name.
[[nodiscard]] NamedPorts address_ports(const ServiceSettings& terms);

// The number of service IPs in a range. Its first and last addresses are not used.
[[nodiscard]] std::uint32_t usable_addresses(const IpPrefix& range);

// Returns nothing if the service has no service IP, the node has no range, or the range is too
// small for the service's address number.
[[nodiscard]] std::optional<IpAddress> service_ip(const ServiceSettings& terms,
                                                  const Naming& naming);

[[nodiscard]] std::string host_of(std::string_view service, const Naming& naming);
// The name of a service's environment variable: MUSTER_SERVICE_MY_DB for my-db.
[[nodiscard]] std::string variable_of(std::string_view service);
// Returns the "host:port" at which clients reach the service. The port is left out if each instance
// has its own.
[[nodiscard]] std::string reached_at(std::string_view service, const ServiceSettings& terms,
                                     const Naming& naming);

}  // namespace muster::discovery
