#include "base/io/posix_socket_user.h"

#include <cstring>
#include <span>
#include <string>

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/io/posix_netlink.h"

namespace muster {
namespace {

// Returns the port. Both it and `ip` are in network order.
std::uint16_t split_address(const sockaddr_storage& address, std::span<__be32, 4> ip) {
  if (address.ss_family == AF_INET6) {
    const auto six = netlink_value<sockaddr_in6>(netlink_bytes(address));
    std::memcpy(ip.data(), &six.sin6_addr, sizeof six.sin6_addr);
    return six.sin6_port;
  }
  const auto four = netlink_value<sockaddr_in>(netlink_bytes(address));
  ip.front() = four.sin_addr.s_addr;
  return four.sin_port;
}

std::optional<std::uint32_t> user_of_peer(int socket, bool listens) {
  sockaddr_storage own{};
  sockaddr_storage peer{};
  socklen_t own_size = sizeof own;
  socklen_t peer_size = sizeof peer;
  if (::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &own_size) != 0 ||
      ::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &peer_size) != 0)
    return std::nullopt;
  inet_diag_req_v2 query{static_cast<std::uint8_t>(peer.ss_family), IPPROTO_TCP, 0, 0, ~0U, {}};
  query.id.idiag_sport = split_address(peer, query.id.idiag_src);
  if (!listens) query.id.idiag_dport = split_address(own, query.id.idiag_dst);
  constexpr std::uint32_t kLoopbackIndex = 1;
  query.id.idiag_if = kLoopbackIndex;  // also finds a socket that is bound to that interface
  query.id.idiag_cookie[0] = query.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  std::optional<std::uint32_t> user;
  const int error =
      ask_netlink(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, 0, std::string(netlink_bytes(query)),
                  [&](std::string_view message) {
                    const auto found = netlink_value<inet_diag_msg>(message);
                    // The kernel names root for a socket that was closed. Without a matching
                    // connection, it answers with the socket that listens on that port.
                    if (found.idiag_inode != 0 && (found.idiag_state == TCP_LISTEN) == listens)
                      user = found.idiag_uid;
                  });
  return error == 0 ? user : std::nullopt;
}

}  // namespace

std::optional<std::uint32_t> user_of_client(int socket) { return user_of_peer(socket, false); }
std::optional<std::uint32_t> user_of_server(int socket) { return user_of_peer(socket, true); }

bool is_root_or_own_user(std::optional<std::uint32_t> user) {
  return user == 0U || user == ::geteuid();
}

}  // namespace muster
