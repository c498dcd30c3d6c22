// Writes the configuration that makes another resolver forward to muster, reads which resolvers the
// node uses, and decides which queries are for them.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/ip_address.h"
#include "discovery/names/dns_message.h"

namespace muster::discovery {

// Returns the configuration text. Pre: `resolver` is "unbound", "dnsmasq" or "bind".
[[nodiscard]] std::string forwarding_for(std::string_view resolver, const std::string& domain,
                                         const Address& listen);

inline constexpr std::uint16_t kDnsPort = 53;

struct NameServer {
  IpAddress ip;
  std::string interface {};  // only for a link-local address; otherwise empty
  std::uint16_t port = kDnsPort;
};
// Returns the first three name servers of a resolv.conf, as the C library does. If the file lists
// none, returns this machine.
[[nodiscard]] std::vector<NameServer> name_servers_in(std::string_view resolv_conf);

// Whether this is a valid query for a name outside muster's domain, which a resolver could answer.
[[nodiscard]] bool is_for_resolvers(const DnsQuestion& question, const std::string& domain);

}  // namespace muster::discovery
