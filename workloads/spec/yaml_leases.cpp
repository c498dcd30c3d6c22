#include "workloads/spec/yaml_leases.h"

#include <string>

#include "base/ip_address.h"
#include "workloads/spec/failover_validation.h"

namespace muster::workloads {
namespace {

// An IP without a prefix length gets /32 or /128, as in keepalived.
FloatingAddress read_floating_address(const YamlNode& from) {
  FloatingAddress address;
  from.key("ip").read(address.ip);
  from.key("interface").read(address.interface);
  if (const auto ip = parse_ip(address.ip)) address.ip += ip->six ? "/128" : "/32";
  return address;
}

}  // namespace

void read_floating_addresses(const YamlNode& from, std::optional<FloatingAddress>& first,
                             std::vector<FloatingAddress>& more) {
  if (!from.present()) return;
  if (!from.is_list()) {
    first = read_floating_address(from);
    return;
  }
  const auto items = from.items(kFloatingAddressesMax, "a list of {ip, interface}");
  if (items.empty()) from.wrong("is an empty list: write an address, or remove it");
  for (const YamlNode& item : items)
    (first ? more.emplace_back() : first.emplace()) = read_floating_address(item);
}

void read_max_pause(const YamlNode& from, Duration& out, bool& never) {
  std::string text;
  if (!from.present()) return;
  const bool zero = from.is_text() && from.read(text) && text == "0";
  never = zero || (from.read_duration(out) && out == Duration{0});
}

}  // namespace muster::workloads
