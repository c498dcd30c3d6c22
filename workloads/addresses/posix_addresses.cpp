#include "workloads/addresses/posix_addresses.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string_view>
#include <tuple>

#include <linux/ip.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/socket.h>

#include "base/io/posix_netlink.h"

namespace muster::workloads {
namespace {

// The metric of the route to a floating IP's network, so that any other route wins. The address
// carries this metric too, which marks it as a floating IP.
constexpr std::uint32_t kFloatingMetric = 65535;
// An address that expires within this time counts as floating. DHCP renews its addresses earlier.
constexpr std::chrono::seconds kExpiresSoon{30};
constexpr int kLoopbackIndex = 1;
constexpr unsigned kHasCarrier = 1U << 16;  // IFF_LOWER_UP, which <net/if.h> lacks

bool same_network(const IpPrefix& one, const IpPrefix& other) {
  return one.length == other.length && network_has(one, other.ip);
}

std::string address_message(int interface, const IpPrefix& address) {
  const ifaddrmsg head{static_cast<std::uint8_t>(address.ip.six ? AF_INET6 : AF_INET),
                       address.length, 0, RT_SCOPE_UNIVERSE, static_cast<std::uint32_t>(interface)};
  return std::string(netlink_bytes(head)) +
         netlink_attribute(IFA_LOCAL, netlink_bytes(address.ip)) +
         netlink_attribute(IFA_ADDRESS, netlink_bytes(address.ip));
}

// Without this setting, removing the first IPv4 address of a network also removes all later ones.
// Uses netlink because the service cannot write to /proc/sys.
int promote_secondaries(int interface) {
  ifinfomsg head{};
  head.ifi_index = interface;
  const std::string on =
      netlink_attribute(IPV4_DEVCONF_PROMOTE_SECONDARIES, netlink_bytes(std::uint32_t{1}));
  const std::string inet = netlink_attribute(AF_INET, netlink_attribute(IFLA_INET_CONF, on));
  return ask_rtnetlink(RTM_SETLINK, 0,
                       std::string(netlink_bytes(head)) + netlink_attribute(IFLA_AF_SPEC, inet));
}

int delete_address(const PresentAddress& address, const std::vector<PresentAddress>& present) {
  const bool is_primary =
      !address.prefix.ip.six && !address.secondary &&
      std::any_of(present.begin(), present.end(), [&](const PresentAddress& other) {
        return other.secondary && same_network(other.prefix, address.prefix);
      });
  if (is_primary) promote_secondaries(address.interface);  // delete the address even if this fails
  const int error =
      ask_rtnetlink(RTM_DELADDR, 0, address_message(address.interface, address.prefix));
  return error == EADDRNOTAVAIL || error == ENODEV || error == ENXIO ? 0 : error;
}

// Without the local route, the kernel delivers no packets to the address.
int remove_local_route(const PresentAddress& address) {
  const IpAddress& ip = address.prefix.ip;
  rtmsg head{};
  head.rtm_family = ip.six ? AF_INET6 : AF_INET;
  head.rtm_dst_len = static_cast<std::uint8_t>(8 * ip.size());
  head.rtm_table = RT_TABLE_LOCAL;
  head.rtm_scope = RT_SCOPE_NOWHERE;
  head.rtm_type = RTN_LOCAL;
  return ask_rtnetlink(RTM_DELROUTE, 0,
                       std::string(netlink_bytes(head)) +
                           netlink_attribute(RTA_DST, netlink_bytes(ip)) +
                           netlink_attribute(RTA_OIF, netlink_bytes(address.interface)));
}

// The kernel keeps one route for all IPv6 addresses of a network, and would give it the lifetime of
// the floating IP. The floating IP therefore gets its own route, which expires automatically.
int put_floating_route(int interface, const IpPrefix& address, std::chrono::seconds lifetime) {
  rtmsg head{};
  head.rtm_family = AF_INET6;
  head.rtm_dst_len = address.length;
  head.rtm_table = RT_TABLE_MAIN;
  head.rtm_protocol = RTPROT_STATIC;
  head.rtm_type = RTN_UNICAST;
  const auto expires = static_cast<std::uint32_t>(lifetime.count());
  return ask_rtnetlink(
      RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE,
      std::string(netlink_bytes(head)) +
          netlink_attribute(RTA_DST, netlink_bytes(network_with(address.ip, address.length))) +
          netlink_attribute(RTA_OIF, netlink_bytes(interface)) +
          netlink_attribute(RTA_PRIORITY, netlink_bytes(kFloatingMetric)) +
          netlink_attribute(RTA_EXPIRES, netlink_bytes(expires)));
}

// Describes the other addresses that an interface has in the network of a floating IP.
struct SiblingAddresses {
  const PresentAddress* itself = nullptr;
  bool covered = false;            // the network of a permanent address contains the IP
  bool joined = false;             // a permanent address has exactly the same network
  bool first = true;               // no other address has that network
  std::chrono::seconds longest{};  // longest lifetime of that network's other floating IPs
};

SiblingAddresses sibling_addresses_of(const IpPrefix& address,
                                      const std::vector<PresentAddress>& present) {
  SiblingAddresses out;
  for (const PresentAddress& other : present) {
    if (other.prefix.ip == address.ip) {
      out.itself = &other;
      continue;
    }
    out.covered = out.covered || (!other.floats && network_has(other.prefix, address.ip));
    if (!same_network(other.prefix, address)) continue;
    out.first = false;
    out.joined = out.joined || !other.floats;
    if (other.floats) out.longest = std::max(out.longest, other.left);
  }
  return out;
}

}  // namespace

Result<Interface> find_interface(const std::string& name) {
  Interface found{name};
  const std::uint32_t brief = RTEXT_FILTER_SKIP_STATS;
  const int error = ask_rtnetlink(
      RTM_GETLINK, 0,
      std::string(netlink_bytes(ifinfomsg{})) +
          netlink_attribute(IFLA_IFNAME, {name.c_str(), name.size() + 1}) +
          netlink_attribute(IFLA_EXT_MASK, netlink_bytes(brief)),
      [&](std::string_view message) {
        const auto head = netlink_value<ifinfomsg>(message);
        const unsigned works = unsigned{IFF_UP} | unsigned{IFF_RUNNING} | kHasCarrier;
        found.index = head.ifi_index;
        found.up = (head.ifi_flags & works) == works;
        found.neighbours = head.ifi_type == ARPHRD_ETHER && (head.ifi_flags & IFF_NOARP) == 0;
        found.mac =
            netlink_value<decltype(found.mac)>(attribute_in<ifinfomsg>(message, IFLA_ADDRESS));
      });
  if (error == ENODEV) return fail(Code::NotFound, "this node has no interface " + name);
  if (error != 0) return netlink_failure("cannot look at the interface " + name, error);
  return found;
}

Result<std::vector<PresentAddress>> read_addresses(bool six, int interface) {
  std::vector<PresentAddress> out;
  const ifaddrmsg request{static_cast<std::uint8_t>(six ? AF_INET6 : AF_INET), 0, 0, 0,
                          static_cast<std::uint32_t>(interface)};
  const auto each = [&](std::string_view message) {
    const auto head = netlink_value<ifaddrmsg>(message);
    if (head.ifa_family != request.ifa_family) return;
    if (interface != 0 && head.ifa_index != request.ifa_index) return;
    std::string_view ip = attribute_in<ifaddrmsg>(message, IFA_LOCAL);
    if (ip.empty()) ip = attribute_in<ifaddrmsg>(message, IFA_ADDRESS);
    const std::chrono::seconds left(
        netlink_value<ifa_cacheinfo>(attribute_in<ifaddrmsg>(message, IFA_CACHEINFO)).ifa_valid);
    const bool marked = netlink_value<std::uint32_t>(
                            attribute_in<ifaddrmsg>(message, IFA_RT_PRIORITY)) == kFloatingMetric;
    out.push_back({static_cast<int>(head.ifa_index),
                   {{six, netlink_value<decltype(IpAddress::bytes)>(ip)}, head.ifa_prefixlen},
                   (head.ifa_flags & IFA_F_PERMANENT) == 0 && (marked || left <= kExpiresSoon),
                   !six && (head.ifa_flags & IFA_F_SECONDARY) != 0,
                   left});
  };
  const int error =
      ask_rtnetlink(RTM_GETADDR, NLM_F_DUMP, std::string(netlink_bytes(request)), each);
  if (error != 0 && error != ENODEV) return netlink_failure("cannot list addresses", error);
  return out;
}

Status put_address(const Interface& interface, const IpPrefix& address,
                   std::chrono::seconds lifetime, const std::vector<PresentAddress>& present) {
  const std::string what = "cannot add " + address.ip.text() + " to " + interface.name;
  const bool six = address.ip.six;
  const SiblingAddresses siblings = sibling_addresses_of(address, present);
  const PresentAddress* const existing = siblings.itself;
  if (existing != nullptr && !existing->floats)
    return fail(Code::Conflict, what + ": it has it for good");
  int error = 0;
  // The first address of an IPv4 network is the source address. If the node's own address was added
  // after the floating IP, delete the floating IP and add it again, so that it comes later.
  const bool is_primary = existing != nullptr && !six && !existing->secondary && siblings.joined;
  if (is_primary || (existing != nullptr && existing->prefix.length != address.length)) {
    error = delete_address(*existing, present);
  }
  if (error == 0 && !six && existing == nullptr && siblings.first) {
    error = promote_secondaries(interface.index);
  }
  if (error != 0) return netlink_failure(what, error);

  const auto valid = static_cast<std::uint32_t>(lifetime.count());
  // Mark an IPv6 address as deprecated, so that it is the last choice as a source (RFC 6724, 5).
  const ifa_cacheinfo times{six ? 0 : valid, valid, 0, 0};
  // A route over loopback would make the whole network local, and for IPv6 permanently.
  const bool alone = interface.index == kLoopbackIndex || address.length == 8 * address.ip.size();
  const bool routeless = six || alone || (siblings.covered && !siblings.joined);
  const std::uint32_t flags = (six ? IFA_F_NODAD : 0U) | (routeless ? IFA_F_NOPREFIXROUTE : 0U);
  error = ask_rtnetlink(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE,
                        address_message(interface.index, address) +
                            netlink_attribute(IFA_CACHEINFO, netlink_bytes(times)) +
                            netlink_attribute(IFA_FLAGS, netlink_bytes(flags)) +
                            netlink_attribute(IFA_RT_PRIORITY, netlink_bytes(kFloatingMetric)));
  if (six && (error == EACCES || error == EOPNOTSUPP)) {
    return fail(Code::Conflict, what + ": IPv6 is switched off there");
  }
  if (error == 0 && six && !siblings.covered && !alone && interface.up) {
    error = put_floating_route(interface.index, address, std::max(lifetime, siblings.longest));
  }
  if (error != 0) return netlink_failure(what, error);
  return {};
}

Status remove_address(const FloatingAddress& address, const std::function<void()>& before_removal) {
  const std::optional<IpPrefix> prefix = parse_prefix(address.ip);
  if (!prefix) return {};
  const Result<Interface> interface = find_interface(address.interface);
  if (!interface && interface.error().code == Code::NotFound) return {};
  if (!interface) return tl::unexpected(interface.error());
  const auto present = read_addresses(prefix->ip.six, interface->index);
  if (!present) return tl::unexpected(present.error());
  for (const PresentAddress& one : *present) {
    if (one.prefix.ip != prefix->ip || !one.floats) continue;
    if (before_removal) {
      // If this fails, a client that reconnects at once may reach this host once more.
      std::ignore = remove_local_route(one);
      before_removal();
    }
    if (const int error = delete_address(one, *present); error != 0) {
      return netlink_failure("cannot remove " + address.ip + " from " + address.interface, error);
    }
  }
  return {};
}

}  // namespace muster::workloads
