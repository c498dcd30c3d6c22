// What is to be known of a host that is a name, or an address of IPv4 or IPv6?
//
// Pure. Hosts are compared as text: so whoever takes one from a person or from the kernel makes it
// plain first.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster {

// The one spelling of an address of IPv6: no brackets, as RFC 5952 recommends, and a mapped one
// (::ffff:10.0.0.1) as IPv4. Anything else stays as it is.
[[nodiscard]] std::string plain_host(std::string_view host);

// Pre, for all that follow but ipv6_problem(): the host is plain.
[[nodiscard]] bool is_ipv6(std::string_view host);
// 0.0.0.0, or :: which stands for both kinds.
[[nodiscard]] bool is_everywhere(std::string_view host);
// Where whoever listens at `host` is reached from the same machine.
[[nodiscard]] std::string reached_here(std::string_view host);
// Who counts as one client. Of IPv6 that is a /64, in which a host takes whatever address it likes.
[[nodiscard]] std::string client_of(std::string_view host);
// To the hosts of a certificate, unless it is there. An address of IPv6 brings ::1 along.
void add_host(std::vector<std::string>& hosts, const std::string& host);

// Why a host with colons or brackets is no address of IPv6 that can be used, and what to write; it
// follows the host in a sentence. Empty: it is one, or has neither.
[[nodiscard]] std::string ipv6_problem(std::string_view host);
// The same for host:port, or for a host alone, as a URL has it.
[[nodiscard]] std::string brackets_problem(std::string_view host_and_port);

}  // namespace muster
