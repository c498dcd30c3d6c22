// Normalizes, classifies and validates hosts. A host is a name, an IPv4 address or an IPv6 address.
//
// Pure. Hosts are compared as text, so code that gets a host from a user or from the kernel must
// normalize it first.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster {

// Returns the canonical spelling of an IPv6 address: without brackets, and as RFC 5952 recommends.
// A mapped address (::ffff:10.0.0.1) becomes IPv4. Any other host is returned unchanged.
[[nodiscard]] std::string normalized_host(std::string_view host);

// Pre, for all following functions except ipv6_problem(): the host is normalized.
[[nodiscard]] bool is_ipv6(std::string_view host);
// True for 0.0.0.0, and for ::, which covers both address families.
[[nodiscard]] bool is_wildcard_host(std::string_view host);
// The address at which a client on the same machine reaches a server that listens on `host`.
[[nodiscard]] std::string local_connect_host(std::string_view host);
// Identifies the client behind an address. For IPv6 this is the /64 network, because a host can
// choose any address in it.
[[nodiscard]] std::string client_of(std::string_view host);
// Adds `host` to the hosts of a certificate, unless it is already listed. An IPv6 address also adds
// ::1.
void add_host(std::vector<std::string>& hosts, const std::string& host);

// Explains why a host with colons or brackets is not a usable IPv6 address, and what to write
// instead. The text continues a sentence that starts with the host. Empty if the address is usable,
// or if the host has no colons or brackets.
[[nodiscard]] std::string ipv6_problem(std::string_view host);
// Like ipv6_problem(), for host:port or a bare host as written in a URL.
[[nodiscard]] std::string brackets_problem(std::string_view host_and_port);

}  // namespace muster
