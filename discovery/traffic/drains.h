// Decides whether this node still sends traffic to an instance that drains.
//
// Pure functions. An HTTP request is always waited for. In a plain TCP connection no request can be
// seen, and it may be idle. So it is waited for only while another instance serves new clients.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "discovery/traffic/endings.h"
#include "discovery/traffic/haproxy_counters.h"

namespace muster::discovery {

// By this list, it still gets new connections.
[[nodiscard]] bool is_still_listed(const ServiceList& list, const Drain& drain);
// The load balancer has a request or a connection to it that is waited for.
[[nodiscard]] bool is_in_use(const ServiceList& list, const Drain& drain, const ServersInUse& open);
// Where connections through its service IP end, as far as they are waited for.
[[nodiscard]] std::set<Peer> awaited_peers(const ServiceList& list, const Drain& drain,
                                           const Containers& containers);

}  // namespace muster::discovery
