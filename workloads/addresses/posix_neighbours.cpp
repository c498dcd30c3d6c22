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

constexpr int kPacketsReadMax = 512;  // at once; a socket's buffer has fewer
constexpr std::uint32_t kPacketBytesMax = 1500;

tl::unexpected<Error> neighbours_failure(const Interface& interface) {
  const int error = errno;
  const std::string what = "cannot speak to the neighbours on " + interface.name + ": ";
  if (error == EPERM || error == EAFNOSUPPORT) {
    return fail(Code::PermissionDenied, what + "that takes CAP_NET_RAW and AF_PACKET");
  }
  return fail(Code::Internal, what + std::generic_category().message(error));
}

// Without a protocol it receives nothing until it is bound.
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

// So that the clients who ask for the address, and all other traffic, do not crowd an answer out.
std::vector<sock_filter> packets_about(const IpAddress& ip) {
  std::uint32_t last = 0;
  for (std::size_t i = ip.size() - 4; i < ip.size(); ++i) last = last << 8 | ip.bytes[i];
  constexpr std::uint16_t kWord = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t kByte = BPF_LD | BPF_B | BPF_ABS;
  constexpr std::uint16_t kIs = BPF_JMP | BPF_JEQ | BPF_K;  // skips so many if it is, or is not
  constexpr sock_filter kKeep{BPF_RET | BPF_K, 0, 0, kPacketBytesMax};
  constexpr sock_filter kDrop{BPF_RET | BPF_K, 0, 0, 0};
  if (!ip.six) {
    return {{kWord, 0, 0, 14},
            {kIs, 3, 0, last},
            {kIs, 0, 3, 0},  // from it, or from none
            {kWord, 0, 0, 24},
            {kIs, 0, 1, last},  // and for it
            kKeep,
            kDrop};
  }
  return {{kByte, 0, 0, 6},
          {kIs, 0, 7, 58},  // ICMPv6
          {kWord, 0, 0, 60},
          {kIs, 0, 5, last},  // of this target:
          {kByte, 0, 0, 40},
          {kIs, 2, 0, 136},  // an advertisement,
          {kWord, 0, 0, 8},
          {kIs, 0, 1, 0},  // or from no address
          kKeep,
          kDrop};
}

// RFC 4862, 5.4.2: another host's probes go to a group, which a network card keeps out unless
// asked.
bool hear_probes(const Descriptor& listener, const Interface& interface, const IpAddress& ip) {
  const Mac group = probe_for(ip, interface.mac).to;
  packet_mreq wish{interface.index, PACKET_MR_MULTICAST, ETH_ALEN, {}};
  std::copy(group.begin(), group.end(), std::begin(wish.mr_address));
  return ::setsockopt(listener.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, &wish, sizeof wish) == 0;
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
      (ip.six && !hear_probes(listener, interface, ip)) ||
      ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) {
    return neighbours_failure(interface);
  }
  return listener;
}

std::optional<Rival> rival_heard(const Descriptor& listener, const Interface& interface,
                                 const IpAddress& ip) {
  std::optional<Rival> first;  // whatever the order in which several answer
  std::array<std::uint8_t, kPacketBytesMax> packet{};
  for (int read = 0; read < kPacketsReadMax; ++read) {
    sockaddr_ll from{};
    socklen_t size = sizeof from;
    const ssize_t got = ::recvfrom(listener.get(), packet.data(), packet.size(), 0,
                                   reinterpret_cast<sockaddr*>(&from), &size);
    if (got < 0 && errno == EAGAIN) break;
    // Those of a VLAN on top of the interface come too.
    if (got < 0 || from.sll_ifindex != interface.index || from.sll_pkttype == PACKET_OTHERHOST) {
      continue;
    }
    Rival one{{}, interest_in(ip, {packet.data(), static_cast<std::size_t>(got)})};
    std::copy_n(std::begin(from.sll_addr), one.mac.size(), one.mac.begin());
    if (one.interest == Interest::None) continue;
    if (one.interest == Interest::Wants && one.mac >= interface.mac) continue;
    if (!first || std::pair(one.interest, one.mac) < std::pair(first->interest, first->mac)) {
      first = one;
    }
  }
  return first;
}

Status NeighbourVoice::probe(const Interface& interface, const IpAddress& ip) {
  return say(interface, ip.six, probe_for(ip, interface.mac));
}

Status NeighbourVoice::announce(const Interface& interface, const IpAddress& ip) {
  const bool router = ip.six && routes_ipv6(interface);
  for (const NeighbourPacket& packet : announcements_of(ip, interface.mac, router)) {
    if (Status said = say(interface, ip.six, packet); !said) return said;
  }
  return {};
}

Status NeighbourVoice::say(const Interface& interface, bool six, const NeighbourPacket& packet) {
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
