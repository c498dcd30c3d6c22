// Decides whether this node still sends traffic to an instance that drains.
//
// Pure functions. An HTTP request is always waited for. In a plain TCP connection no request can be
// seen, and it may be idle. So it is waited for only while another instance serves new clients.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "discovery/traffic/endings.h"
#include "discovery/traffic/haproxy_backends.h"

namespace muster::discovery {

// By this list, it still gets new connections.
[[nodiscard]] bool is_still_listed(const ServiceList& list, const Drain& drain);
// "BACKEND/SERVER" of its servers in these backends of its service, as far as they are waited for.
[[nodiscard]] std::vector<std::string> awaited_servers(const ServiceList& list, const Drain& drain,
                                                       const std::vector<Pool>& pools);
// Where connections through its service IP end, as far as they are waited for.
[[nodiscard]] std::set<Peer> awaited_peers(const ServiceList& list, const Drain& drain,
                                           const Containers& containers);

}  // namespace muster::discovery
