// Which link and which route does muster add to a node for its services?
//
// A driver (rtnetlink), without state; any thread. Nothing is ever sent over the link: it is there
// for systemd-resolved, which keeps domains by link, and for the route to the virtual addresses,
// without which a connection fails before its address is changed. PermissionDenied: CAP_NET_ADMIN
// is missing.
#pragma once

#include "base/error.h"
#include "base/ip_address.h"

namespace muster::discovery {

inline constexpr const char* kServiceLink = "muster0";

// Makes it unless it is there, and returns its index. `addressed`: resolved uses no link without an
// address.
[[nodiscard]] Result<int> keep_link(bool addressed);
// Likewise. Connections get the node's own `source`: answers to the link's would be lost.
[[nodiscard]] Status keep_route(const IpPrefix& range, const IpAddress& source);
// The link, and the routes of keep_route(). Success also where there are none.
[[nodiscard]] Status remove_link();

// InvalidArgument, naming it: an address or a route of this node lies in the range, or covers it.
// Default routes do not count.
[[nodiscard]] Status check_range_is_free(const IpPrefix& range);

}  // namespace muster::discovery
