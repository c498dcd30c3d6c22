// Aborts TCP connections, so that local programs learn at once that the peer is dead.
//
// A driver (sock_diag(7), SOCK_DESTROY), without state; any thread. It affects only this network
// namespace.
#pragma once

#include <cstddef>
#include <set>

#include "base/error.h"
#include "discovery/traffic/stale_peers.h"

namespace muster::discovery {

// Aborts the TCP connections to `peers`, and `flows`, with ECONNABORTED, and returns their number.
// Flows that are still connecting are spared, because their next SYN may reach another endpoint.
// Fails without CAP_NET_ADMIN, and in a kernel without CONFIG_INET_DIAG_DESTROY.
[[nodiscard]] Result<std::size_t> end_connections(const std::set<Peer>& peers,
                                                  const std::set<Flow>& flows);

}  // namespace muster::discovery
