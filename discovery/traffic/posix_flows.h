// Lists, deletes and redirects the kernel's conntrack entries for connections to service IPs.
//
// A driver (netlink), without state; any thread. A call blocks while it reads the whole conntrack
// table, and for another 50 ms if a SYN is unanswered. Calls fail with PermissionDenied without
// CAP_NET_ADMIN.
#pragma once

#include <set>

#include "base/error.h"
#include "discovery/traffic/stale_peers.h"

namespace muster::discovery {

// Deletes the entries of flows through `range` to dead peers, and returns the TCP connections among
// them. Also deletes UDP flows and unanswered flows that go to an unlisted peer, or were never
// forwarded.
[[nodiscard]] Result<std::set<Flow>> forget_flows(const IpPrefix& range, const StalePeers& stale);

// Returns the endpoints that have an open TCP connection through `range`.
[[nodiscard]] Result<std::set<Peer>> connected_endpoints(const IpPrefix& range);

// Redirects this node's own unanswered connections to other endpoints. Connections from containers
// are left alone, because their source address would have to change too.
[[nodiscard]] Status divert_flows(const IpPrefix& range, const Detours& detours);

}  // namespace muster::discovery
