// How does the kernel forget where it has sent the connections of a virtual address?
//
// A driver (netlink), without state; any thread, which it blocks while it reads all that the
// kernel tracks, and for 50 ms more where a SYN awaits its answer.
// PermissionDenied: CAP_NET_ADMIN is missing.
#pragma once

#include <set>

#include "base/error.h"
#include "discovery/traffic/endings.h"

namespace muster::discovery {

// Forgets those from `range` to what is dead, and those to what is unlisted, or to nothing, that
// are of UDP or have had no answer. Returns the connections of TCP among the first.
[[nodiscard]] Result<std::set<Flow>> forget_flows(const IpPrefix& range, const Ending& ending);

// The instances to which a TCP connection through `range` is open.
[[nodiscard]] Result<std::set<Peer>> connected_endpoints(const IpPrefix& range);

// Sends this node's own connections that have had no answer another way. Those of containers stay:
// their source would have to change, too.
[[nodiscard]] Status divert_flows(const IpPrefix& range, const Detours& detours);

}  // namespace muster::discovery
