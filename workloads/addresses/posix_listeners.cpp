#include "workloads/addresses/posix_listeners.h"

#include <array>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <string>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>

namespace muster::workloads {

bool is_own_address(const IpAddress& ip) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return true;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all(first, ::freeifaddrs);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    std::array<char, NI_MAXHOST> host{};
    if (one->ifa_addr != nullptr &&
        ::getnameinfo(one->ifa_addr, sizeof(sockaddr_in6), host.data(), host.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0 &&
        parse_ip(host.data()) == ip)
      return true;
  }
  return false;
}

// proc(5): an address is printed in words of 32 bits, each in the machine's byte order.
static bool is_bound(const std::string& text, std::uint16_t port) {
  const bool is_six = text.find(':') != std::string::npos;
  std::array<std::uint32_t, 4> words{};
  if (::inet_pton(is_six ? AF_INET6 : AF_INET, text.c_str(), words.data()) != 1) return false;
  std::string wanted = ": ";
  std::array<char, 16> digits{};
  for (std::size_t at = 0; at < (is_six ? 4U : 1U); ++at) {
    std::snprintf(digits.data(), digits.size(), "%08X", words.at(at));
    wanted += digits.data();
  }
  std::snprintf(digits.data(), digits.size(), ":%04X ", static_cast<unsigned>(port));
  wanted += digits.data();
  // Match only sockets without a peer: a connection accepted by a wildcard listener must not count.
  wanted += std::string(is_six ? 32 : 8, '0') + ":0000";
  for (const char* protocol : {"tcp", "udp"}) {
    std::ifstream table(std::string("/proc/net/") + protocol + (is_six ? "6" : ""));
    for (std::string line; std::getline(table, line);) {
      if (line.find(wanted) != std::string::npos) return true;
    }
  }
  return false;
}

// An IPv6 socket may be bound to an IPv4-mapped address.
bool is_bound(const IpAddress& ip, std::uint16_t port) {
  return is_bound(ip.text(), port) || is_bound("::ffff:" + ip.text(), port);
}

}  // namespace muster::workloads
