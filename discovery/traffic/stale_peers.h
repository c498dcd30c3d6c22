// Finds the endpoints to which this node's connections are stale, so that the connections can be
// closed or redirected.
//
// Core. The cost of an update is proportional to the services that have changed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "discovery/service_list.h"

namespace muster::discovery {

struct Peer {
  IpAddress ip;
  std::uint16_t port = 0;
  auto operator<=>(const Peer&) const = default;
};
struct Flow {  // a connection, as its socket sees it
  Peer from;
  Peer to;
  auto operator<=>(const Flow&) const = default;
};

// Maps a port that podman publishes on this node to the container's own address. The kernel
// rewrites a connection's destination only once, so a service IP must point directly at the
// container.
using Containers = std::map<Peer, Peer>;

struct StalePeers {
  // Endpoints on failed nodes, and members of a group that are no longer the active one. Their open
  // connections are closed.
  std::set<Peer> dead;
  // Endpoints behind a service IP that have left the list. The kernel would keep sending them
  // traffic that has no connection to close: datagrams and SYN retries.
  std::set<Peer> unlisted;
  // The NAT rules were missing. Datagrams and SYN retries to a service IP are then stale too.
  bool rules_were_missing = false;
  [[nodiscard]] bool empty() const {
    return dead.empty() && unlisted.empty() && !rules_were_missing;
  }
};

// Redirects unanswered SYNs away from suspect nodes. A SYN is retransmitted after a second, and
// again after one or two more. The first retransmission comes before most failures are confirmed.
struct Detour {
  std::set<Peer> from;   // the endpoints on suspect nodes
  std::vector<Peer> to;  // never empty
};
using Detours = std::map<Peer, Detour>;  // by service IP and port
// Returns the detours around the `suspects` nodes. It examines every endpoint of every service that
// has a service IP.
[[nodiscard]] Detours detours_around(const std::set<NodeName>& suspects, const ServiceList& list,
                                     const Naming& naming, const Containers& containers);

class StalePeerTracker {
 public:
  StalePeerTracker(NodeName self, Naming naming)
      : self_(std::move(self)), naming_(std::move(naming)) {}
  // Returns the peers that have become stale since the previous list.
  [[nodiscard]] StalePeers follow(const ServiceList& list);

 private:
  [[nodiscard]] std::set<Peer> dead_of(const ServiceList& list, const Service* service) const;
  // Returns the former active members of the service's groups whose successor has just begun to
  // serve.
  [[nodiscard]] std::set<Peer> take_demoted(const std::string& name, const Service* was,
                                            const Service* is);

  NodeName self_;
  Naming naming_;
  ServiceList before_;
  // The endpoints that have been the active member, by service. Only for services with standbys.
  std::map<std::string, std::set<EndpointId>> were_active_;
};

}  // namespace muster::discovery
