// Finds out whether this machine has a route to an address, and which source address it would use.
//
// A driver (POSIX), without state. Any thread. It sends no packets.
#pragma once

#include <cstdint>
#include <optional>

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/ip_address.h"

namespace muster {

// An address in the form that bind() and connect() take.
struct SocketAddress {
  SocketAddress(const IpAddress& ip, std::uint16_t port);
  [[nodiscard]] sockaddr* any();
  [[nodiscard]] void* bytes();  // the bytes of the IP address

  sockaddr_in four;
  sockaddr_in6 six;
  socklen_t size;  // size of whichever of `four` and `six` is in use
};

// The source address that the kernel would use to send to `ip`. Returns nullopt if there is no
// route or no source address.
[[nodiscard]] std::optional<IpAddress> source_towards(const IpAddress& ip);
[[nodiscard]] bool has_route_to(const IpAddress& to);

}  // namespace muster
