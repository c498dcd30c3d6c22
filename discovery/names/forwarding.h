// Writes the configuration that makes another resolver forward to muster, and reads which resolvers
// the node uses.
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/ip_address.h"

namespace muster::discovery {

// Returns the configuration text. Pre: `resolver` is "unbound", "dnsmasq" or "bind".
[[nodiscard]] std::string forwarding_for(std::string_view resolver, const std::string& domain,
                                         const Address& listen);

struct NameServer {
  IpAddress ip;
  std::string interface {};  // only for a link-local address; otherwise empty
};
// Returns the first three name servers of a resolv.conf, as the C library does. If the file lists
// none, returns this machine.
[[nodiscard]] std::vector<NameServer> name_servers_in(std::string_view resolv_conf);

}  // namespace muster::discovery
