// Manages the network link and the route that muster adds to a node for its services.
//
// A driver (rtnetlink), without state; any thread. No packet is ever sent over the link.
// systemd-resolved needs it, because it configures domains per link. The route to the service IPs
// needs it too: without a route, a connection fails before NAT rewrites its destination. Calls fail
// with PermissionDenied without CAP_NET_ADMIN.
#pragma once

#include "base/error.h"
#include "base/ip_address.h"

namespace muster::discovery {

inline constexpr const char* kServiceLink = "muster0";

// Creates the link unless it exists, and returns its index. `addressed` also gives it an address,
// because systemd-resolved ignores a link without one.
[[nodiscard]] Result<int> ensure_link(bool addressed);
// Adds the route unless it exists. Connections get the node's own address `source`, because replies
// to the link's address would be lost.
[[nodiscard]] Status ensure_route(const IpPrefix& range, const IpAddress& source);
// Removes the link and the routes of ensure_route(). Also succeeds if they do not exist.
[[nodiscard]] Status remove_link();

// Fails with InvalidArgument, naming the conflict, if an address or a route of this node overlaps
// the range. Default routes are ignored.
[[nodiscard]] Status check_range_is_free(const IpPrefix& range);

}  // namespace muster::discovery
