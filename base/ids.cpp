#include "base/ids.h"

#include <algorithm>
#include <charconv>

#include "base/hosts.h"
#include "base/ip_address.h"

namespace muster {
namespace {

bool alphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

}  // namespace

bool valid_name(std::string_view name) {
  if (name.empty() || name.size() > 63) return false;
  if (!alphanumeric(name.front()) || !alphanumeric(name.back())) return false;
  return std::all_of(name.begin(), name.end(),
                     [](char c) { return alphanumeric(c) || c == '.' || c == '-'; });
}

std::uint64_t fnv1a64(std::string_view bytes, std::uint64_t seed) {
  std::uint64_t hash = seed;
  for (const char c : bytes) {
    hash ^= static_cast<unsigned char>(c);
    hash *= 1099511628211ULL;
  }
  return hash;
}

std::string Address::text() const {
  return (is_ipv6(host) ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Address> parse_address(std::string_view text) {
  const auto colon = text.rfind(':');
  const auto wrong = [&] {
    return fail(
        Code::InvalidArgument,
        "\"" + std::string(text) + "\" is not an address: write host:port, port 1 to 65535");
  };
  if (const std::string why = brackets_problem(text); !why.empty()) {
    return fail(Code::InvalidArgument, "\"" + std::string(text) + "\" " + why);
  }
  if (colon == std::string_view::npos || colon == 0) return wrong();
  if (text.starts_with('[') && text.find(']') + 1 != colon) return wrong();
  const std::string_view digits = text.substr(colon + 1);
  unsigned port = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (error != std::errc{} || end != digits.data() + digits.size() || port == 0 || port > 65535) {
    return wrong();
  }
  return Address{normalized_host(text.substr(0, colon)), static_cast<std::uint16_t>(port)};
}

Result<Address> parse_address(std::string_view text, std::uint16_t default_port) {
  const bool is_number = text.find_first_not_of("0123456789") == text.npos;  // meant as a port
  const bool lacks_port = text.find(':') == text.npos || text.ends_with(']');
  if (is_number || !lacks_port) return parse_address(text);
  auto address = parse_address(std::string(text) + ":" + std::to_string(default_port));
  return address ? address : parse_address(text);  // the error quotes what was written
}

bool is_loopback(std::string_view host) {
  const std::string plain = normalized_host(host);
  return plain == "localhost" || plain == "::1" || (plain.starts_with("127.") && parse_ip(plain));
}

}  // namespace muster
