#include "agent/runtime/host/posix_address.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>

#include <ifaddrs.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_held_signals.h"
#include "base/io/posix_file.h"
#include "base/io/posix_route.h"
#include "base/ip_address.h"

namespace muster::agent {
namespace {

// The kernel reports every change over netlink. Polling covers systems that forbid netlink.
constexpr Duration kAddressPollInterval = std::chrono::seconds(1);

// Readable after an interface gains or loses an address. Invalid if netlink is not allowed.
Descriptor address_changes() {
  Descriptor changes(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE));
  sockaddr_nl subscription{};
  subscription.nl_family = AF_NETLINK;
  subscription.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
  const auto* const at = reinterpret_cast<const sockaddr*>(&subscription);
  if (!changes.good() || ::bind(changes.get(), at, sizeof subscription) != 0) return Descriptor();
  return changes;
}

std::optional<IpAddress> ip_of(const sockaddr& at) {
  IpAddress ip;
  if (at.sa_family == AF_INET) {
    std::memcpy(ip.bytes.data(), &reinterpret_cast<const sockaddr_in&>(at).sin_addr, ip.size());
    return ip;
  }
  if (at.sa_family != AF_INET6) return std::nullopt;
  const auto& six = reinterpret_cast<const sockaddr_in6&>(at);
  if (six.sin6_scope_id != 0) return std::nullopt;
  ip.six = true;
  std::memcpy(ip.bytes.data(), &six.sin6_addr, ip.size());
  return ip;
}

}  // namespace

bool has_address(const std::string& ip) {
  const auto numeric = parse_ip(ip);
  if (!numeric) return true;
  const Descriptor socket(
      ::socket(numeric->six ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  SocketAddress at(*numeric, 0);
  return ::bind(socket.get(), at.any(), at.size) == 0 || errno != EADDRNOTAVAIL;
}

// Calls `visit` with each address and its interface.
template <class Visit>
static void each_address(const Visit& visit) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr) continue;
    if (const auto ip = ip_of(*one->ifa_addr)) visit(ip->text(), one->ifa_name);
  }
  ::freeifaddrs(first);
}

std::vector<std::string> own_addresses() {
  std::vector<std::string> found;
  each_address([&](const std::string& ip, const char* /*interface*/) { found.push_back(ip); });
  return found;
}

std::string interface_with(const std::string& ip) {
  std::string found;
  each_address([&](const std::string& one, const char* interface) {
    if (one == ip) found = interface;
  });
  return found;
}

bool is_link_down(const std::string& interface) {
  ifreq request{};
  interface.copy(request.ifr_name, sizeof request.ifr_name - 1);
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::ioctl(socket.get(), SIOCGIFFLAGS, &request) == 0 &&
         (request.ifr_flags & IFF_RUNNING) == 0;
}

bool await_address(const std::string& ip, Duration at_most) {
  const Instant end = control_now() + at_most;
  const Descriptor changes = address_changes();  // subscribe first, so that no change is missed
  const Descriptor stop_signal = watch_stop_signals();
  while (!has_address(ip)) {
    const Duration left = end - control_now();
    if (left <= Duration::zero() || pending_stop_signal() != 0) return false;
    std::array<pollfd, 2> waits{{{changes.get(), POLLIN, 0}, {stop_signal.get(), POLLIN, 0}}};
    const auto timeout =
        std::chrono::ceil<std::chrono::milliseconds>(std::min(left, kAddressPollInterval));
    ::poll(waits.data(), waits.size(), static_cast<int>(timeout.count()));
    std::array<char, 4096> message{};
    while (changes.good() && ::recv(changes.get(), message.data(), message.size(), 0) > 0) {
    }
  }
  return true;
}

}  // namespace muster::agent
