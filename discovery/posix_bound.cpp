#include "discovery/posix_bound.h"

#include <cerrno>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/io/posix_route.h"

namespace muster::discovery {

Descriptor bound_socket(const IpAddress& ip, std::uint16_t port, int type, bool may_be_absent) {
  Descriptor opened(::socket(ip.six ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!opened.good()) return opened;
  constexpr int kReceiveBytes = 1 << 20;
  const auto set = [&](int level, int name, int value) {
    ::setsockopt(opened.get(), level, name, &value, sizeof value);
  };
  if (ip.six) set(IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (may_be_absent) set(IPPROTO_IP, IP_FREEBIND, 1);
  if (type == SOCK_STREAM) set(SOL_SOCKET, SO_REUSEADDR, 1);
  if (type == SOCK_STREAM) set(IPPROTO_TCP, TCP_NODELAY, 1);
  if (type == SOCK_DGRAM) set(SOL_SOCKET, SO_RCVBUF, kReceiveBytes);
  // A client accepts a reply only from the address to which it sent the query.
  if (type == SOCK_DGRAM && ip == IpAddress{ip.six, {}}) {
    ip.six ? set(IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) : set(IPPROTO_IP, IP_PKTINFO, 1);
  }
  SocketAddress at(ip, port);
  const int bound = ::bind(opened.get(), at.any(), at.size);
  if (bound == 0 && (type == SOCK_DGRAM || ::listen(opened.get(), SOMAXCONN) == 0)) return opened;
  const int error = errno;
  opened.reset();
  errno = error;
  return opened;
}

}  // namespace muster::discovery
