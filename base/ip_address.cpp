#include "base/ip_address.h"

#include <algorithm>
#include <charconv>
#include <vector>

namespace muster {
namespace {

std::optional<unsigned> whole_number(std::string_view text, int base, std::size_t digits_max) {
  unsigned value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value, base);
  // Some parsers read a leading zero as octal.
  const bool octal = base == 10 && text.size() > 1 && text.front() == '0';
  if (read.ec != std::errc{} || read.ptr != end || text.size() > digits_max || octal) return {};
  return value;
}

bool read_four(std::string_view text, std::vector<std::uint8_t>& bytes) {
  for (int part = 0; part < 4; ++part) {
    const std::size_t end = part == 3 ? text.size() : text.find('.');
    const auto value = whole_number(text.substr(0, end), 10, 3);
    if (end == std::string_view::npos || !value || *value > 255) return false;
    bytes.push_back(static_cast<std::uint8_t>(*value));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return true;
}

// Reads groups that are separated by colons. If `last` is set, the groups end the address, and may
// therefore end in IPv4 notation.
bool read_groups(std::string_view text, bool last, std::vector<std::uint8_t>& bytes) {
  if (text.empty()) return true;
  for (;;) {
    const std::size_t colon = text.find(':');
    const bool ends = colon == std::string_view::npos;
    if (ends && last && text.find('.') != std::string_view::npos) return read_four(text, bytes);
    const auto value = whole_number(text.substr(0, colon), 16, 4);
    if (!value) return false;
    bytes.push_back(static_cast<std::uint8_t>(*value >> 8));
    bytes.push_back(static_cast<std::uint8_t>(*value));
    if (ends) return true;
    text.remove_prefix(colon + 1);
  }
}

}  // namespace

std::optional<IpAddress> parse_ip(std::string_view text) {
  constexpr std::size_t kTextMax = 45;
  if (text.size() > kTextMax) return {};
  IpAddress ip;
  ip.six = text.find(':') != std::string_view::npos;
  std::vector<std::uint8_t> front;
  std::vector<std::uint8_t> back;
  const std::size_t gap = text.find("::");
  const bool good = !ip.six ? read_four(text, front)
                    : gap == std::string_view::npos
                        ? read_groups(text, true, front) && front.size() == 16
                        : read_groups(text.substr(0, gap), false, front) &&
                              read_groups(text.substr(gap + 2), true, back) &&
                              front.size() + back.size() < 16;
  if (!good) return {};
  std::copy(front.begin(), front.end(), ip.bytes.begin());
  std::copy_backward(back.begin(), back.end(), ip.bytes.end());
  return ip;
}

std::string IpAddress::text() const {
  std::string out;
  if (!six) {
    for (std::size_t i = 0; i < 4; ++i) out += (i == 0 ? "" : ".") + std::to_string(bytes[i]);
    return out;
  }
  const auto group = [&](std::size_t i) { return bytes[2 * i] << 8 | bytes[2 * i + 1]; };
  std::size_t gap = 8;  // start of the first longest run of two or more zero groups
  std::size_t longest = 1;
  for (std::size_t i = 0, run = 0; i < 8; ++i) {
    run = group(i) == 0 ? run + 1 : 0;
    if (run <= longest) continue;
    longest = run;
    gap = i + 1 - run;
  }
  for (std::size_t i = 0; i < 8; ++i) {
    if (i == gap) out += "::";
    if (i >= gap && i < gap + longest) continue;
    if (!out.empty() && out.back() != ':') out += ':';
    std::array<char, 4> digits{};
    out.append(digits.data(), std::to_chars(digits.data(), digits.data() + 4, group(i), 16).ptr);
  }
  return out;
}

std::optional<IpPrefix> parse_prefix(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {};
  const auto ip = parse_ip(text.substr(0, slash));
  const auto length = whole_number(text.substr(slash + 1), 10, 3);
  if (!ip || !length || *length == 0 || *length > 8 * ip->size()) return {};
  return IpPrefix{*ip, static_cast<std::uint8_t>(*length)};
}

IpAddress network_with(IpAddress ip, unsigned length) {
  for (std::uint8_t& byte : ip.bytes) {
    const unsigned kept = std::min(length, 8U);
    byte &= static_cast<std::uint8_t>(0xff00U >> kept);
    length -= kept;
  }
  return ip;
}

bool network_has(const IpPrefix& network, const IpAddress& ip) {
  return network_with(network.ip, network.length) == network_with(ip, network.length);
}

}  // namespace muster
