// Parses and formats IPv4 and IPv6 addresses and prefixes.
//
// Pure. IPv6 is read as in RFC 4291, 2.2, without a zone. IPv4 is four decimal numbers without
// leading zeros. Output follows RFC 5952, so equal addresses have equal texts.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muster {

struct IpAddress {
  bool six = false;
  std::array<std::uint8_t, 16> bytes{};  // in network order; IPv4 uses the first four
  auto operator<=>(const IpAddress&) const = default;
  [[nodiscard]] std::size_t size() const { return six ? 16 : 4; }
  [[nodiscard]] std::string text() const;
};
[[nodiscard]] std::optional<IpAddress> parse_ip(std::string_view text);

struct IpPrefix {  // "10.0.0.50/24"
  IpAddress ip;
  std::uint8_t length = 0;  // 1 to 32 for IPv4, 1 to 128 for IPv6
  bool operator==(const IpPrefix&) const = default;
  [[nodiscard]] std::string text() const { return ip.text() + "/" + std::to_string(length); }
};
[[nodiscard]] std::optional<IpPrefix> parse_prefix(std::string_view text);
// Returns `ip` with all bits after the first `length` set to 0.
[[nodiscard]] IpAddress network_with(IpAddress ip, unsigned length);
[[nodiscard]] bool network_has(const IpPrefix& network, const IpAddress& ip);

}  // namespace muster
