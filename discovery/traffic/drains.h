// Decides whether this node still sends traffic to an instance that is about to stop (connection
// draining).
//
// Pure functions. A drain waits for open requests and connections only while another instance
// serves new clients, because these would otherwise wait too. A deleted service has no new clients,
// so its HTTP requests may finish. Its TCP connections may be idle, and are not awaited.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "discovery/traffic/haproxy_counters.h"
#include "discovery/traffic/stale_peers.h"

namespace muster::discovery {

// True if the instance still gets new connections according to `list`.
[[nodiscard]] bool is_still_listed(const ServiceList& list, const Drain& drain);
// True if the load balancer has a request or connection to the instance that the drain must wait
// for.
[[nodiscard]] bool is_in_use(const ServiceList& list, const Drain& drain, const ServersInUse& open);
// Returns the destinations of the service IP connections that the drain must wait for.
[[nodiscard]] std::set<Peer> awaited_peers(const ServiceList& list, const Drain& drain,
                                           const Containers& containers);

}  // namespace muster::discovery
