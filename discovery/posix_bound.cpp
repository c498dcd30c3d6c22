#include "discovery/posix_bound.h"

#include <cerrno>
#include <cstring>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace muster::discovery {
namespace {

struct SocketAddress {
  SocketAddress(const IpAddress& ip, std::uint16_t port)
      : four{AF_INET, htons(port), {}, {}},
        six{AF_INET6, htons(port), 0, {}, 0},
        size(ip.six ? sizeof six : sizeof four) {
    std::memcpy(bytes(), ip.bytes.data(), ip.size());
  }
  sockaddr* any() {
    return size == sizeof six ? reinterpret_cast<sockaddr*>(&six)
                              : reinterpret_cast<sockaddr*>(&four);
  }
  void* bytes() { return size == sizeof six ? static_cast<void*>(&six.sin6_addr) : &four.sin_addr; }

  sockaddr_in four;
  sockaddr_in6 six;
  socklen_t size;  // of the one that counts
};

}  // namespace

std::optional<IpAddress> source_towards(const IpAddress& ip) {
  const Descriptor made(::socket(ip.six ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  SocketAddress at(ip, 1);
  if (!made.good() || ::connect(made.get(), at.any(), at.size) != 0 ||
      ::getsockname(made.get(), at.any(), &at.size) != 0) {
    return std::nullopt;
  }
  IpAddress source{ip.six, {}};
  std::memcpy(source.bytes.data(), at.bytes(), source.size());
  return source;
}

Descriptor bound_socket(const IpAddress& ip, std::uint16_t port, int type) {
  Descriptor made(::socket(ip.six ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!made.good()) return made;
  constexpr int kReceiveBytes = 1 << 20;
  const auto set = [&](int level, int name, int value) {
    ::setsockopt(made.get(), level, name, &value, sizeof value);
  };
  if (ip.six) set(IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (type == SOCK_STREAM) set(SOL_SOCKET, SO_REUSEADDR, 1);
  if (type == SOCK_STREAM) set(IPPROTO_TCP, TCP_NODELAY, 1);
  if (type == SOCK_DGRAM) set(SOL_SOCKET, SO_RCVBUF, kReceiveBytes);
  // An answer counts only from the address that was asked.
  if (type == SOCK_DGRAM && ip == IpAddress{ip.six, {}}) {
    ip.six ? set(IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) : set(IPPROTO_IP, IP_PKTINFO, 1);
  }
  SocketAddress at(ip, port);
  const int bound = ::bind(made.get(), at.any(), at.size);
  if (bound == 0 && (type == SOCK_DGRAM || ::listen(made.get(), SOMAXCONN) == 0)) return made;
  const int error = errno;
  made.reset();
  errno = error;
  return made;
}

}  // namespace muster::discovery
