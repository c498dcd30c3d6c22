#include "health/membership/asio_names.h"

#include <cerrno>

namespace muster::health {
namespace {

constexpr std::size_t kNamesMax = 1024;
constexpr Duration kNameKept = std::chrono::seconds(10);
constexpr Duration kHeardFor = std::chrono::seconds(2);

bool sends_to(const asio::ip::address& own, const asio::ip::address& to) {
  return own.is_v6() == to.is_v6() || (own.is_v6() && own.is_unspecified());
}

}  // namespace

AddressPerFamily AsioNames::look_up(const std::string& host) {
  asio::error_code not_numeric;
  const asio::ip::address numeric = asio::ip::make_address(host, not_numeric);
  if (!not_numeric) return {numeric};
  const auto now = std::chrono::steady_clock::now();
  if (names_.size() >= kNamesMax) {
    std::erase_if(names_, [&](const auto& n) { return !n.second.asked && n.second.until < now; });
  }
  if (names_.size() >= kNamesMax && !names_.contains(host)) return {};
  Name& name = names_[host];
  if (!name.asked && name.until <= now) {
    name.asked = true;
    resolver_.resolve(host, [this, host](const Result<AddressPerFamily>& found) {
      Name& answer = names_[host];
      answer.asked = false;
      answer.until = std::chrono::steady_clock::now() + kNameKept;
      if (found) answer.addresses = *found;
    });
  }
  return name.addresses;
}

AddressPerFamily AsioNames::chosen(AddressPerFamily found, const asio::ip::address& own) {
  std::erase_if(found, [&](const asio::ip::address& one) { return !sends_to(own, one); });
  for (asio::ip::address& one : found) {
    if (own.is_v6() && one.is_v4()) one = make_address_v6(asio::ip::v4_mapped, one.to_v4());
  }
  if (found.size() < 2) return found;
  if (heard_until_.size() > 2 * kNamesMax) heard_until_.clear();
  const auto now = std::chrono::steady_clock::now();
  for (const asio::ip::address& one : found) {
    if (heard_until_[one] > now) return {one};
  }
  return found;
}

void AsioNames::heard(const asio::ip::address& from) {
  const auto found = heard_until_.find(from);
  if (found != heard_until_.end()) found->second = std::chrono::steady_clock::now() + kHeardFor;
}

std::string why_not_reached(const asio::ip::address& own, const asio::ip::address& to,
                            const asio::error_code& failure) {
  const bool six = to.is_v6() && !to.to_v6().is_v4_mapped();
  const std::string kind = six ? "IPv6" : "IPv4";
  if (!sends_to(own, to)) {
    return "that is an address of " + kind + ", and this agent listens at " + own.to_string() +
           " alone; write listen.address: \"::\" for both kinds, and a node.address";
  }
  const bool no_route = failure == asio::error::network_unreachable ||
                        failure == asio::error_code(EADDRNOTAVAIL, asio::system_category());
  return no_route && own.is_v6() ? "this machine has no route of " + kind + " that leads there"
                                 : "";
}

}  // namespace muster::health
