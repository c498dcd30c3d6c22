#include "base/io/posix_route.h"

#include <cstring>

#include "base/io/posix_file.h"

namespace muster {

SocketAddress::SocketAddress(const IpAddress& ip, std::uint16_t port)
    : four{AF_INET, htons(port), {}, {}},
      six{AF_INET6, htons(port), 0, {}, 0},
      size(ip.six ? sizeof six : sizeof four) {
  std::memcpy(bytes(), ip.bytes.data(), ip.size());
}

sockaddr* SocketAddress::any() {
  return size == sizeof six ? reinterpret_cast<sockaddr*>(&six)
                            : reinterpret_cast<sockaddr*>(&four);
}

void* SocketAddress::bytes() {
  return size == sizeof six ? static_cast<void*>(&six.sin6_addr) : &four.sin_addr;
}

std::optional<IpAddress> source_towards(const IpAddress& ip) {
  const Descriptor made(::socket(ip.six ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  SocketAddress at(ip, 9);  // any port
  if (!made.good() || ::connect(made.get(), at.any(), at.size) != 0 ||
      ::getsockname(made.get(), at.any(), &at.size) != 0) {
    return std::nullopt;
  }
  IpAddress source{ip.six, {}};
  std::memcpy(source.bytes.data(), at.bytes(), source.size());
  return source;
}

bool has_route_to(const IpAddress& to) { return source_towards(to).has_value(); }

}  // namespace muster
