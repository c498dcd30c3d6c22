#include "workloads/addresses/posix_neighbours.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sys/socket.h>

namespace muster::workloads {
namespace {

constexpr int kPacketsReadMax = 512;  // per call; a socket's buffer holds fewer
constexpr std::uint32_t kPacketBytesMax = 1500;

tl::unexpected<Error> neighbours_failure(const Interface& interface) {
  const int error = errno;
  const std::string what = "cannot speak to the neighbours on " + interface.name + ": ";
  if (error == EPERM || error == EAFNOSUPPORT) {
    return fail(Code::PermissionDenied, what + "that takes CAP_NET_RAW and AF_PACKET");
  }
  return fail(Code::Internal, what + std::generic_category().message(error));
}

// With protocol 0, the socket receives nothing until it is bound.
Descriptor packet_socket() {
  return Descriptor(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

sockaddr_ll link_address(const Interface& interface, bool six) {
  sockaddr_ll at{};
  at.sll_family = AF_PACKET;
  at.sll_protocol = htons(six ? ETH_P_IPV6 : ETH_P_ARP);
  at.sll_ifindex = interface.index;
  return at;
}

// A BPF filter that passes only packets that may claim `ip`, so that client lookups and other
// traffic cannot fill the socket's buffer and crowd out an answer.
std::vector<sock_filter> packets_about(const IpAddress& ip) {
  std::uint32_t last = 0;
  for (std::size_t i = ip.size() - 4; i < ip.size(); ++i) last = last << 8 | ip.bytes[i];
  constexpr std::uint16_t kWord = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t kByte = BPF_LD | BPF_B | BPF_ABS;
  // The operands of kIs: instructions to skip if equal, instructions to skip if not, the value.
  constexpr std::uint16_t kIs = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr sock_filter kKeep{BPF_RET | BPF_K, 0, 0, kPacketBytesMax};
  constexpr sock_filter kDrop{BPF_RET | BPF_K, 0, 0, 0};
  if (!ip.six) {
    return {{kWord, 0, 0, 14},
            {kIs, 3, 0, last},
            {kIs, 0, 3, 0},  // sender is `ip` or 0.0.0.0
            {kWord, 0, 0, 24},
            {kIs, 0, 1, last},  // target is `ip`
            kKeep,
            kDrop};
  }
  return {{kByte, 0, 0, 6},
          {kIs, 0, 7, 58},  // ICMPv6
          {kWord, 0, 0, 60},
          {kIs, 0, 5, last},  // target is `ip`
          {kByte, 0, 0, 40},
          {kIs, 2, 0, 136},  // either an advertisement
          {kWord, 0, 0, 8},
          {kIs, 0, 1, 0},  // or without a source address
          kKeep,
          kDrop};
}

// The probes of other hosts go to a multicast group (RFC 4862, 5.4.2). A network card filters them
// out unless the group is joined.
bool join_probe_group(const Descriptor& listener, const Interface& interface, const IpAddress& ip) {
  const Mac group = probe_for(ip, interface.mac).to;
  packet_mreq membership{interface.index, PACKET_MR_MULTICAST, ETH_ALEN, {}};
  std::copy(group.begin(), group.end(), std::begin(membership.mr_address));
  return ::setsockopt(listener.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, &membership,
                      sizeof membership) == 0;
}

bool routes_ipv6(const Interface& interface) {
  const std::string path = "/proc/sys/net/ipv6/conf/" + interface.name + "/forwarding";
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  return file.good() && read_up_to(file.get(), 1, text) && text != "0";
}

}  // namespace

Result<Descriptor> listen_to_neighbours(const Interface& interface, const IpAddress& ip) {
  Descriptor listener = packet_socket();
  std::vector<sock_filter> filter = packets_about(ip);
  const sock_fprog program{static_cast<std::uint16_t>(filter.size()), filter.data()};
  const sockaddr_ll at = link_address(interface, ip.six);
  if (!listener.good() ||
      ::setsockopt(listener.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0 ||
      (ip.six && !join_probe_group(listener, interface, ip)) ||
      ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) {
    return neighbours_failure(interface);
  }
  return listener;
}

std::optional<Rival> read_rival(const Descriptor& listener, const Interface& interface,
                                const IpAddress& ip) {
  std::optional<Rival> first;  // the lowest (claim, MAC), in whatever order hosts answer
  std::array<std::uint8_t, kPacketBytesMax> packet{};
  for (int read = 0; read < kPacketsReadMax; ++read) {
    sockaddr_ll from{};
    socklen_t size = sizeof from;
    const ssize_t got = ::recvfrom(listener.get(), packet.data(), packet.size(), 0,
                                   reinterpret_cast<sockaddr*>(&from), &size);
    if (got < 0 && errno == EAGAIN) break;
    // The socket also receives the packets of VLANs on top of the interface.
    if (got < 0 || from.sll_ifindex != interface.index || from.sll_pkttype == PACKET_OTHERHOST) {
      continue;
    }
    Rival one{{}, address_claim_in(ip, {packet.data(), static_cast<std::size_t>(got)})};
    std::copy_n(std::begin(from.sll_addr), one.mac.size(), one.mac.begin());
    if (one.claim == AddressClaim::None) continue;
    if (one.claim == AddressClaim::Wants && one.mac >= interface.mac) continue;
    if (!first || std::pair(one.claim, one.mac) < std::pair(first->claim, first->mac)) {
      first = one;
    }
  }
  return first;
}

Status NeighbourSender::probe(const Interface& interface, const IpAddress& ip) {
  return send_packet(interface, ip.six, probe_for(ip, interface.mac));
}

Status NeighbourSender::announce(const Interface& interface, const IpAddress& ip) {
  const bool router = ip.six && routes_ipv6(interface);
  for (const NeighbourPacket& packet : announcements_of(ip, interface.mac, router)) {
    if (Status sent = send_packet(interface, ip.six, packet); !sent) return sent;
  }
  return {};
}

Status NeighbourSender::send_packet(const Interface& interface, bool six,
                                    const NeighbourPacket& packet) {
  if (!socket_.good()) socket_ = packet_socket();
  sockaddr_ll to = link_address(interface, six);
  to.sll_halen = ETH_ALEN;
  std::copy(packet.to.begin(), packet.to.end(), std::begin(to.sll_addr));
  if (!socket_.good() || ::sendto(socket_.get(), packet.bytes.data(), packet.bytes.size(), 0,
                                  reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0) {
    return neighbours_failure(interface);
  }
  return {};
}

}  // namespace muster::workloads
