#include "discovery/traffic/posix_flows.h"

#include <algorithm>
#include <cstdlib>
#include <future>
#include <optional>

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netdb.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>

#include "base/io/posix_file.h"

namespace muster::discovery {
namespace {

using namespace std::chrono_literals;

Peer peer(const char* ip, std::uint16_t port) { return {parse_ip(ip).value(), port}; }

template <class Call>
int at_address(const Call& call, const Descriptor& socket, const char* ip, std::uint16_t port) {
  const sockaddr_in at{AF_INET, htons(port), {::inet_addr(ip)}, {}};
  return call(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at);
}

// NOLINTNEXTLINE(cert-env33-c,concurrency-mt-unsafe)
bool run(const char* command) { return std::system(command) == 0; }

bool is_ready(const Descriptor& socket, short events, int millis) {
  pollfd wanted{socket.get(), events, 0};
  return ::poll(&wanted, 1, millis) == 1;
}

// Returns the next IPv4 packet from the TUN device `wire`, with its addresses swapped, so that this
// node also acts as its own neighbours. The checksums stay valid.
std::string reflected(const Descriptor& wire) {
  std::string packet(2000, '\0');
  while (packet[0] != 0x45 && is_ready(wire, POLLIN, 5000)) {
    const ssize_t size = ::read(wire.get(), packet.data(), packet.size());
    if (packet[0] == 0x45) packet.resize(static_cast<std::size_t>(size));
  }
  std::swap_ranges(&packet[12], &packet[16], &packet[16]);
  return packet;
}

// Returns whether a connection to a service IP stays with its first endpoint, whose answer arrives
// 20 ms after `interfere` starts. Returns nothing without network namespaces, TUN or nft.
std::optional<bool> connects_during(const std::function<bool()>& interfere) {
  // The new namespace applies to this thread and the threads that it starts.
  if (::unshare(CLONE_NEWNET) != 0) return std::nullopt;
  const Descriptor wire(::open("/dev/net/tun", O_RDWR | O_CLOEXEC));
  ifreq link{};
  link.ifr_name[0] = 'w';
  link.ifr_flags = IFF_TUN | IFF_NO_PI;
  const char* const set_up =
      "ip address add 10.9.0.1/24 dev w && ip link set w up && ip route add 10.96.0.0/16 dev w && "
      "nft 'table ip t { chain c { type nat hook output priority -100; "
      "ip daddr 10.96.0.1 tcp dport 80 dnat to 10.9.0.2:8080; }; }'";
  if (::ioctl(wire.get(), TUNSETIFF, &link) != 0 || !run(set_up)) return std::nullopt;
  const Descriptor server(::socket(AF_INET, SOCK_STREAM, 0));
  EXPECT_EQ(at_address(::bind, server, "0.0.0.0", 8080), 0);
  EXPECT_EQ(::listen(server.get(), 1), 0);
  const Descriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
  at_address(::connect, client, "10.96.0.1", 80);
  EXPECT_TRUE(write_all(wire.get(), reflected(wire)));
  const std::string answer = reflected(wire);
  EXPECT_TRUE(run("nft insert rule t c ip daddr 10.96.0.1 dnat to 10.9.0.3"));
  auto interfered = std::async(std::launch::async, interfere);
  interfered.wait_for(20ms);
  EXPECT_TRUE(write_all(wire.get(), answer));
  EXPECT_TRUE(interfered.get());
  if (!is_ready(client, POLLOUT, 100)) return false;
  EXPECT_TRUE(write_all(wire.get(), reflected(wire)));  // completes the handshake
  EXPECT_TRUE(write_all(client.get(), "?"));
  return reflected(wire).substr(12, 4) == std::string({10, 9, 0, 2});
}

TEST(Flows, AConnectionKeepsItsEndpointIfTheAnswerIsInTransit) {
  const IpPrefix range = parse_prefix("10.96.0.0/16").value();
  const Peer endpoint = peer("10.9.0.2", 8080);
  const Detours detours{{peer("10.96.0.1", 80), {{endpoint}, {peer("10.9.0.3", 8080)}}}};
  const std::function<bool()> operations[]{
      [&] { return divert_flows(range, detours).has_value(); },
      [&] { return forget_flows(range, {.dead = {}, .unlisted = {endpoint}}).has_value(); }};
  for (const auto& interfere : operations) {
    std::optional<bool> connected = false;
    // Several attempts, because a busy machine may miss the timing.
    for (int attempt = 0; attempt < 5 && connected == false; ++attempt)
      connected = std::async(std::launch::async, connects_during, interfere).get();
    if (!connected) GTEST_SKIP() << "needs a network namespace, TUN and nft";
    EXPECT_TRUE(*connected);
  }
}

struct Family {
  const char* range;
  const char* service;  // a service IP, whose port 80 is forwarded to port 81 of `silent`
  const char* silent;
  const char* local;
  const char* set_up;
};

template <class Call>
Descriptor socket_at(const Call& call, const char* ip, const char* port) {
  addrinfo* at = nullptr;
  EXPECT_EQ(::getaddrinfo(ip, port, nullptr, &at), 0);
  Descriptor made(::socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK, 0));
  EXPECT_TRUE(call(made.get(), at->ai_addr, at->ai_addrlen) == 0 || errno == EINPROGRESS);
  ::freeaddrinfo(at);
  return made;
}

// Tests divert_flows() and forget_flows() for one address family. Returns false if network
// namespaces or nft are not available.
bool divert_and_forget(const Family& family) {
  if (::unshare(CLONE_NEWNET) != 0 || !run("ip link set lo up") || !run(family.set_up) ||
      !run("nft 'table inet f { chain c { type filter hook input priority 0; "
           "tcp dport 81 drop; }; }'")) {
    return false;
  }
  const IpPrefix range = parse_prefix(family.range).value();
  const Peer service = peer(family.service, 80);
  const Peer silent = peer(family.silent, 81);
  const Peer other = peer(family.local, 8080);
  const Descriptor server = socket_at(::bind, family.local, "8080");
  EXPECT_EQ(::listen(server.get(), 1), 0);
  const Descriptor client = socket_at(::connect, family.service, "80");
  EXPECT_TRUE(divert_flows(range, {{service, {{silent}, {other}}}}).has_value());
  EXPECT_TRUE(is_ready(server, POLLIN, 5000));  // the retransmitted SYN reaches `server`

  const auto forgotten = [&](const StalePeers& stale) {
    return forget_flows(range, stale).value();
  };
  EXPECT_TRUE(forgotten({.dead = {silent}, .unlisted = {other}}).empty());
  const std::set<Flow> flows = forgotten({.dead = {other}, .unlisted = {}});
  EXPECT_TRUE(flows.size() == 1 && flows.begin()->to == service);
  EXPECT_TRUE(forgotten({.dead = {other}, .unlisted = {}}).empty());
  return true;
}

TEST(Flows, AnUnansweredConnectionIsDivertedAndThenForgottenWithItsEndpoint) {
  const Family families[]{
      {"10.96.0.0/16", "10.96.0.1", "10.9.0.2", "10.9.0.3",
       "for ip in 10.96.0.1 10.9.0.2 10.9.0.3; do ip address add $ip dev lo; done && "
       "nft 'table ip t { chain c { type nat hook output priority -100; "
       "tcp dport 80 dnat to 10.9.0.2:81; }; }'"},
      {"fd96::/112", "fd96::1", "fd09::2", "fd09::3",
       "for ip in fd96::1 fd09::2 fd09::3; do ip address add $ip dev lo nodad; done && "
       "nft 'table ip6 t { chain c { type nat hook output priority -100; "
       "tcp dport 80 dnat to [fd09::2]:81; }; }'"}};
  for (const Family& family : families) {
    if (!std::async(std::launch::async, divert_and_forget, family).get())
      GTEST_SKIP() << "needs a network namespace with nft for " << family.range;
  }
}

}  // namespace
}  // namespace muster::discovery
