// Manages the network of containers: their name server, their published ports and the firewall.
//
// A driver (podman, /proc, the firewall tools). Called on the control thread, where callbacks run
// too.
//
// A firewall reload removes podman's rules for published ports. Connections then reach the socket
// with which conmon (podman's container monitor) reserves the port, and which never accepts. So a
// growing queue on that socket reveals the fault, without a probe of the container.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/runtime/workloads/asio_podman.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/io/asio_worker.h"
#include "workloads/podman/podman_api.h"

namespace muster::agent {

// Starts the name server on port 53 of the network's gateway, or checks that it runs. `is_needed`
// is set if a container's workload names services in its `uses` key. Blocks, and is always called
// on the same thread.
using ServeNames = std::function<Status(const workloads::ContainerNetwork&, bool is_needed)>;

class AsioContainerNetwork {
 public:
  AsioContainerNetwork(asio::io_context& io, AsioPodman& podman, ServeNames serve_names)
      : podman_(podman), serve_names_(std::move(serve_names)), thread_(io) {}

  // Provides what a new container needs to know about this node. muster's is the container's only
  // name server. A container without `uses` keeps podman's default if a firewall may drop its
  // queries to the node.
  void prepare(bool uses, std::function<void(const workloads::ContainerHost&)> then);
  // Keeps that name server running. Call this every few seconds while there are containers. A call
  // during another one is ignored.
  void keep_serving_names(bool uses);

  struct Findings {
    std::set<InstanceId> unreachable;  // their firewall rules are gone
    std::string forwarding;            // why other nodes cannot reach containers; empty if they can
  };
  // Tests the published ports and the firewall. `ports` has the local address of each container
  // with a published TCP port. Call this every few seconds. A call during another one is ignored.
  void inspect(std::map<InstanceId, Address> ports, Instant now,
               std::function<void(const Findings&)> then);
  // Makes podman recreate the container's firewall rules. The container gets a new address.
  void reconnect(const std::string& container, std::function<void(const Status&)> then);

 private:
  void with_network(std::function<void()> then);
  void serve_names(bool uses, std::function<void(bool works)> then);

  AsioPodman& podman_;
  const ServeNames serve_names_;
  std::optional<workloads::ContainerNetwork> network_;
  bool is_checking_names_ = false;
  bool has_warned_ = false;  // about the name resolution of containers
  bool is_inspecting_ = false;
  // Used only on thread_:
  std::map<std::uint16_t, std::uint32_t> queues_;
  Instant firewall_due_{};
  std::string forwarding_;
  Instant input_due_{};
  bool filters_input_ = false;
  AsioWorker thread_;  // destroyed before the members that it uses
};

}  // namespace muster::agent
