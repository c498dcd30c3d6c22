// Could this machine send to an address, and from which of its own?
//
// A driver (POSIX), without state. Any thread. It sends nothing.
#pragma once

#include <cstdint>
#include <optional>

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/ip_address.h"

namespace muster {

// As bind() and connect() take it.
struct SocketAddress {
  SocketAddress(const IpAddress& ip, std::uint16_t port);
  [[nodiscard]] sockaddr* any();
  [[nodiscard]] void* bytes();  // of the address

  sockaddr_in four;
  sockaddr_in6 six;
  socklen_t size;  // of the one that counts
};

// From which the kernel would send to `ip`. Nothing: there is no route, or no such address.
[[nodiscard]] std::optional<IpAddress> source_towards(const IpAddress& ip);
[[nodiscard]] bool has_route_to(const IpAddress& to);

}  // namespace muster
