// Which numeric address of IPv4 or IPv6 does a text name?
//
// Pure. IPv6 as RFC 4291, 2.2 writes it, without a zone; IPv4 as four decimal numbers without
// leading zeros. Text is made as RFC 5952 recommends, so equal addresses have equal texts.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muster {

struct IpAddress {
  bool six = false;
  std::array<std::uint8_t, 16> bytes{};  // in network order; IPv4 has the first four
  auto operator<=>(const IpAddress&) const = default;
  [[nodiscard]] std::size_t size() const { return six ? 16 : 4; }
  [[nodiscard]] std::string text() const;
};
[[nodiscard]] std::optional<IpAddress> parse_ip(std::string_view text);

struct IpPrefix {  // "10.0.0.50/24"
  IpAddress ip;
  std::uint8_t length = 0;  // 1 to 32, or to 128
  bool operator==(const IpPrefix&) const = default;
  [[nodiscard]] std::string text() const { return ip.text() + "/" + std::to_string(length); }
};
[[nodiscard]] std::optional<IpPrefix> parse_prefix(std::string_view text);
// All but the first `length` bits are 0.
[[nodiscard]] IpAddress network_with(IpAddress ip, unsigned length);
[[nodiscard]] bool network_has(const IpPrefix& network, const IpAddress& ip);

}  // namespace muster
