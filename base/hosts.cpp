#include "base/hosts.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/ip_address.h"

namespace muster {
namespace {

std::string_view unbracketed(std::string_view host) {
  const bool both = host.starts_with('[') && host.ends_with(']');
  return both ? host.substr(1, host.size() - 2) : host;
}

std::optional<IpAddress> ipv6_in(std::string_view host) {
  return is_ipv6(host) ? parse_ip(unbracketed(host)) : std::nullopt;
}

}  // namespace

bool is_ipv6(std::string_view host) { return host.find(':') != std::string_view::npos; }

std::string normalized_host(std::string_view host) {
  constexpr std::array<std::uint8_t, 12> kMapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  const auto ip = ipv6_in(host);
  if (!ip) return std::string(host);
  if (!std::equal(kMapped.begin(), kMapped.end(), ip->bytes.begin())) return ip->text();
  IpAddress four;
  std::copy(ip->bytes.begin() + kMapped.size(), ip->bytes.end(), four.bytes.begin());
  return four.text();
}

bool is_wildcard_host(std::string_view host) { return host == "0.0.0.0" || host == "::"; }

// A wildcard becomes 127.0.0.1, even for ::. That address is in every certificate, and also works
// on machines where ::1 is disabled.
std::string local_connect_host(std::string_view host) {
  return std::string(is_wildcard_host(host) ? "127.0.0.1" : host);
}

std::string client_of(std::string_view host) {
  auto ip = ipv6_in(host.substr(0, host.find('%')));
  if (!ip) return std::string(host);
  std::fill(ip->bytes.begin() + 8, ip->bytes.end(), std::uint8_t{0});
  return ip->text() + "/64";
}

void add_host(std::vector<std::string>& hosts, const std::string& host) {
  const auto add = [&](const std::string& one) {
    if (std::find(hosts.begin(), hosts.end(), one) == hosts.end()) hosts.push_back(one);
  };
  if (is_ipv6(host)) add("::1");
  add(host);
}

std::string ipv6_problem(std::string_view host) {
  if (host.find_first_of(":[]") == std::string_view::npos) return {};
  const std::string_view bare = unbracketed(host);
  if (bare.find("]:") != std::string_view::npos) return "has a port: write the address alone";
  if (bare.find_first_of("[]") != std::string_view::npos) return "lacks one of its two brackets";
  if (!is_ipv6(bare)) return "is in brackets, which are for addresses of IPv6";
  if (bare.find('%') != std::string_view::npos) {
    return "has a zone, which means nothing to other nodes: write a global or unique local address";
  }
  if (bare.find('/') != std::string_view::npos) return "has a prefix: write the address alone";
  const auto ip = parse_ip(bare);
  if (!ip && bare.find(':') == bare.rfind(':')) return "has a port: write the address alone";
  if (!ip) return "is no address of IPv6: write one such as fd00::1";
  if (ip->bytes[0] == 0xff) return "is a multicast address: write that of one machine";
  if (ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80) {
    return "is link-local, which takes a zone: write a global or unique local address";
  }
  return {};
}

std::string brackets_problem(std::string_view host_and_port) {
  const std::size_t end = host_and_port.find(']');
  if (host_and_port.starts_with('[') != (end != std::string_view::npos)) {
    return "lacks one of its two brackets: write [fd00::1]:port";
  }
  if (end != std::string_view::npos) return ipv6_problem(host_and_port.substr(0, end + 1));
  if (host_and_port.find(':') == host_and_port.rfind(':')) return {};
  return "has more than one colon: an address of IPv6 stands in brackets, [fd00::1]:port";
}

}  // namespace muster
