// The nftables table that redirects the DNS queries of containers: writes, watches and deletes it.
//
// A driver (nftables, through netlink); for one thread. The port is rewritten after the node's
// firewall has seen a query, and restored before it sees the reply. A firewall therefore needs to
// allow only port 53. The table must not have the flag `owner`: nft rejects a whole file that names
// an owned table, and the output of `nft list ruleset` is such a file.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "discovery/names/posix_dns_server.h"

namespace muster::discovery {

class PosixDnsTable {
 public:
  // Subscribes to changes of the ruleset, and writes nothing yet. Unavailable: the kernel lacks
  // nftables or is older than Linux 4.18, or the caller lacks CAP_NET_ADMIN. Pre: `gateway` is an
  // IPv4 address.
  [[nodiscard]] static Result<PosixDnsTable> open(const std::string& bridge,
                                                  const IpAddress& gateway, DnsPorts ports);

  // Creates the table, or replaces it atomically. Conflict: another process owns such a table.
  [[nodiscard]] Status write();
  [[nodiscard]] Status remove();  // succeeds if there is no table

  // Becomes readable when the ruleset changes.
  [[nodiscard]] int monitor() const { return monitor_.get(); }
  // Reads all pending notifications. True if another process may have changed the table.
  [[nodiscard]] bool take_changes();

 private:
  PosixDnsTable() = default;
  [[nodiscard]] Status commit(const std::string& messages);

  std::string contents_;  // the messages that create the table
  Descriptor requests_;
  std::uint32_t requests_port_ = 0;  // the netlink port ID, which notifications name as the cause
  Descriptor monitor_;
};

}  // namespace muster::discovery
