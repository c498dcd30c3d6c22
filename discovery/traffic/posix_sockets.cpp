#include "discovery/traffic/posix_sockets.h"

#include <cerrno>
#include <cstring>
#include <vector>

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "base/io/posix_netlink.h"

namespace muster::discovery {
namespace {

constexpr std::uint32_t kOpenStates = 1U << TCP_SYN_SENT | 1U << TCP_ESTABLISHED |
                                      1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 |
                                      1U << TCP_CLOSE_WAIT;

// A socket of IPv6 may speak IPv4, as those of Java do.
Peer peer_of(std::uint8_t family, const __be32 (&address)[4], __be16 port) {
  const bool mapped =
      family == AF_INET6 && address[0] == 0 && address[1] == 0 && address[2] == htonl(0xffff);
  Peer peer{{family == AF_INET6 && !mapped, {}}, ntohs(port)};
  std::memcpy(peer.ip.bytes.data(), &address[mapped ? 3 : 0], peer.ip.size());
  return peer;
}

}  // namespace

Result<std::size_t> end_connections(const std::set<Peer>& peers, const std::set<Flow>& flows) {
  std::size_t ended = 0;
  for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
    inet_diag_req_v2 ask{family, IPPROTO_TCP, 0, 0, kOpenStates, {}};
    std::vector<inet_diag_sockid> doomed;
    const auto each = [&](std::string_view message) {
      const auto socket = netlink_value<inet_diag_msg>(message);
      const inet_diag_sockid& id = socket.id;
      const Flow flow{peer_of(family, id.idiag_src, id.idiag_sport),
                      peer_of(family, id.idiag_dst, id.idiag_dport)};
      if (peers.contains(flow.to) || (socket.idiag_state != TCP_SYN_SENT && flows.contains(flow)))
        doomed.push_back(id);
    };
    int error = ask_netlink(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP,
                            std::string(netlink_bytes(ask)), each);
    if (error != 0) return netlink_failure("cannot list connections", error);
    for (const inet_diag_sockid& id : doomed) {
      ask.id = id;  // with its cookie: not another that has its ports by now
      error = ask_netlink(NETLINK_SOCK_DIAG, SOCK_DESTROY, 0, std::string(netlink_bytes(ask)));
      if (error == 0) ++ended;
      if (error == 0 || error == ENOENT || error == ESTALE) continue;
      return netlink_failure("cannot end connections to a failed node", error);
    }
  }
  return ended;
}

}  // namespace muster::discovery
