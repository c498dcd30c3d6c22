// The settings of other resolvers: how one forwards to muster, and which ones the node uses.
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/ip_address.h"

namespace muster::discovery {

// For the configuration of "unbound", "dnsmasq" or "bind". Pre: it is one of them.
[[nodiscard]] std::string forwarding_for(std::string_view resolver, const std::string& domain,
                                         const Address& listen);

struct NameServer {
  IpAddress ip;
  std::string interface {};  // of a link-local address; empty: none
};
// The first three of a resolv.conf, as the C library takes them; without any, this machine.
[[nodiscard]] std::vector<NameServer> name_servers_in(std::string_view resolv_conf);

}  // namespace muster::discovery
