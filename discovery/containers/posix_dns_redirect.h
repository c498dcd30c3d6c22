// Redirects the DNS queries of containers to other ports, so that port 53 stays free.
//
// A driver (nftables, through netlink); any thread. The port is rewritten after the node's firewall
// has seen a query, and restored before it sees the reply. A firewall therefore needs to allow only
// port 53.
#pragma once

#include <string>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "discovery/names/posix_dns_server.h"

namespace muster::discovery {

// Queries that arrive on `bridge` for port 53 of `gateway` go to `ports`, even if a container
// publishes port 53. The returned socket owns the rules: a firewall reload leaves them alone, and
// the kernel removes them when the socket is closed. Conflict: another process has such rules.
// Unavailable: the kernel lacks nftables or is older than Linux 5.12, or the caller lacks
// CAP_NET_ADMIN. Pre: `gateway` is an IPv4 address.
[[nodiscard]] Result<Descriptor> redirect_dns(const std::string& bridge, const IpAddress& gateway,
                                              DnsPorts ports);

}  // namespace muster::discovery
