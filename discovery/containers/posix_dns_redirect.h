// Redirects the DNS queries of containers to other ports, so that port 53 stays free.
//
// A driver (fork, a unix socket). A helper process maintains the nftables table of
// posix_dns_table.h, so that the caller can give up its privileges. The helper reads no input from
// the caller or from the network.
#pragma once

#include <string>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "discovery/names/posix_dns_server.h"

namespace muster::discovery {

// Queries that arrive on `bridge` for port 53 of `gateway` go to `ports`, even if a container
// publishes port 53. The helper restores the table whenever another process changes it. The helper
// deletes the table and exits when the returned descriptor is closed, also if the caller is killed.
// Conflict: another process redirects the port. Unavailable: see PosixDnsTable::open(). Pre:
// `gateway` is an IPv4 address.
[[nodiscard]] Result<Descriptor> redirect_dns(const std::string& bridge, const IpAddress& gateway,
                                              DnsPorts ports);

// True if the helper behind a descriptor of redirect_dns() has exited.
[[nodiscard]] bool has_lost_helper(const Descriptor& redirect);

}  // namespace muster::discovery
