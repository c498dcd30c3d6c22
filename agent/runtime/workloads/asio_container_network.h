// Looks after the network of containers: their name server, their published ports and the firewall.
//
// A driver (podman, /proc, the firewall tools). Called on the control thread, on which answers come
// too.
//
// A firewall reload removes podman's rules for published ports. Connections then reach the socket
// with which conmon reserves the port, and which never accepts. So a queue that grows on that
// socket shows the fault, without a probe of the container.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <asio/thread_pool.hpp>

#include "agent/runtime/workloads/asio_podman.h"
#include "base/error.h"
#include "base/ids.h"
#include "workloads/podman/podman_api.h"

namespace muster::agent {

// Answers DNS queries of this subnet on port 53 of its gateway. `is_needed`: by a container with
// `uses`.
using ServeNames =
    std::function<Status(const IpAddress& gateway, const IpPrefix& subnet, bool is_needed)>;

class AsioContainerNetwork {
 public:
  AsioContainerNetwork(asio::io_context& io, AsioPodman& podman, ServeNames serve_names)
      : io_(io), podman_(podman), serve_names_(std::move(serve_names)) {}

  // What a new container needs to know of this node. The agent is its only name server. One that
  // `uses` no service keeps podman's choice if a firewall may drop its queries to the agent.
  void prepare(bool uses, std::function<void(const workloads::ContainerHost&)> then);
  // Begins to answer DNS queries, unless it does already. `then` is told whether it does.
  void serve_names(bool uses, std::function<void(bool)> then);

  struct Findings {
    std::set<InstanceId> unreachable;  // their rules are gone
    std::string forwarding;            // why other nodes reach no container; empty: they do
  };
  // `ports`: where each container with a published TCP port is reached from this node. To be called
  // every few seconds; a call during another one is not answered.
  void look(std::map<InstanceId, Address> ports, Instant now,
            std::function<void(const Findings&)> then);
  // Has podman make the container's rules again. It gets another address.
  void reconnect(const std::string& container, std::function<void(const Status&)> then);

 private:
  void with_network(std::function<void()> then);

  asio::io_context& io_;
  AsioPodman& podman_;
  const ServeNames serve_names_;
  std::optional<workloads::ContainerNetwork> network_;
  bool serves_names_ = false;
  bool has_warned_ = false;  // that it does not
  bool is_looking_ = false;
  // Of the thread:
  std::map<std::uint16_t, std::uint32_t> queues_;
  Instant firewall_due_{};
  std::string forwarding_;
  Instant input_due_{};
  bool filters_input_ = false;
  asio::thread_pool thread_{1};  // ends before what it uses
};

}  // namespace muster::agent
