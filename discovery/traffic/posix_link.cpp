#include "discovery/traffic/posix_link.h"

#include <cerrno>
#include <string>
#include <vector>

#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sys/socket.h>

#include "base/ids.h"
#include "base/io/posix_netlink.h"
#include "workloads/addresses/posix_addresses.h"

namespace muster::discovery {
namespace {

// an rtm_protocol that /etc/iproute2/rt_protos does not list
constexpr std::uint8_t kOwnRoutes = 109;
constexpr const char* kPeerLink = "muster0-peer";
constexpr IpAddress kLinkAddress{false, {169, 254, 86, 1}};
constexpr int kLoopbackLink = 1;

std::string link_message(const char* name, unsigned flags) {
  ifinfomsg head{};
  head.ifi_flags = head.ifi_change = flags;
  return std::string(netlink_bytes(head)) +
         netlink_attribute(IFLA_IFNAME, std::string(name) + '\0');
}

int make_link() {
  const auto make = [](const char* kind, const std::string& more) {
    return ask_rtnetlink(
        RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL,
        link_message(kServiceLink, 0) +
            netlink_attribute(IFLA_LINKINFO, netlink_attribute(IFLA_INFO_KIND, kind) + more));
  };
  const int error = make("dummy", "");
  if (error != EOPNOTSUPP) return error;  // some kernels have no dummy links
  return make("veth",
              netlink_attribute(IFLA_INFO_DATA,
                                netlink_attribute(VETH_INFO_PEER, link_message(kPeerLink, 0))));
}

std::string route_message(const IpPrefix& to) {
  rtmsg head{};
  head.rtm_family = to.ip.six ? AF_INET6 : AF_INET;
  head.rtm_dst_len = to.length;
  head.rtm_table = RT_TABLE_MAIN;
  head.rtm_protocol = kOwnRoutes;
  head.rtm_scope = RT_SCOPE_LINK;
  head.rtm_type = RTN_UNICAST;
  return std::string(netlink_bytes(head)) + netlink_attribute(RTA_DST, netlink_bytes(to.ip));
}

Result<std::vector<IpPrefix>> read_routes(bool six, bool own) {
  std::vector<IpPrefix> found;
  rtmsg ask{};
  ask.rtm_family = six ? AF_INET6 : AF_INET;
  const auto each = [&](std::string_view message) {
    const auto head = netlink_value<rtmsg>(message);
    if (head.rtm_family != ask.rtm_family || (head.rtm_protocol == kOwnRoutes) != own) return;
    if (head.rtm_type == RTN_THROW) return;  // it leads to another table, not to a network
    const auto to =
        netlink_value<decltype(IpAddress::bytes)>(attribute_in<rtmsg>(message, RTA_DST));
    found.push_back({{six, to}, head.rtm_dst_len});
  };
  const int error = ask_rtnetlink(RTM_GETROUTE, NLM_F_DUMP, std::string(netlink_bytes(ask)), each);
  if (error != 0) return netlink_failure("cannot list routes", error);
  return found;
}

// When an IPv6 address is removed, its routes stay but lose their source address. The source is not
// restored when the address returns.
bool has_lost_its_source(const IpPrefix& range) {
  if (!range.ip.six) return false;
  bool lost = false;
  rtmsg ask{};
  ask.rtm_family = AF_INET6;
  ask.rtm_dst_len = 128;
  ask.rtm_flags = RTM_F_FIB_MATCH;
  const auto each = [&](std::string_view message) {
    lost = netlink_value<rtmsg>(message).rtm_protocol == kOwnRoutes &&
           attribute_in<rtmsg>(message, RTA_PREFSRC).empty();
  };
  const std::string to = netlink_attribute(RTA_DST, netlink_bytes(range.ip));
  return ask_rtnetlink(RTM_GETROUTE, 0, std::string(netlink_bytes(ask)) + to, each) == 0 && lost;
}

}  // namespace

Result<int> ensure_link(bool addressed) {
  auto link = workloads::find_interface(kServiceLink);
  if (!link || !link->up) {
    int error = link ? 0 : make_link();
    if (error == 0) error = ask_rtnetlink(RTM_SETLINK, 0, link_message(kPeerLink, IFF_UP));
    if (error == 0 || error == ENODEV)
      error = ask_rtnetlink(RTM_SETLINK, 0, link_message(kServiceLink, IFF_UP));
    if (error != 0)
      return netlink_failure(std::string("cannot create the link ") + kServiceLink, error);
    link = workloads::find_interface(kServiceLink);
  }
  if (!link) return tl::unexpected(link.error());
  if (!addressed) return link->index;
  const ifaddrmsg head{AF_INET, 32, 0, RT_SCOPE_SITE, static_cast<std::uint32_t>(link->index)};
  const int error = ask_rtnetlink(
      RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL,
      std::string(netlink_bytes(head)) + netlink_attribute(IFA_LOCAL, netlink_bytes(kLinkAddress)));
  if (error == 0 || error == EEXIST) return link->index;
  return netlink_failure(std::string("cannot give ") + kServiceLink + " an address", error);
}

Status ensure_route(const IpPrefix& range, const IpAddress& source) {
  // Only the loopback link accepts a loopback address as the source.
  const Result<int> link = is_loopback(source.text()) ? kLoopbackLink : ensure_link(false);
  if (!link) return tl::unexpected(link.error());
  const int error = ask_rtnetlink(
      RTM_NEWROUTE, NLM_F_CREATE | (has_lost_its_source(range) ? NLM_F_REPLACE : NLM_F_EXCL),
      route_message(range) + netlink_attribute(RTA_OIF, netlink_bytes(*link)) +
          netlink_attribute(RTA_PREFSRC, netlink_bytes(source)));
  if (error == 0 || error == EEXIST) return {};
  return netlink_failure("cannot add the route to " + range.text() + " from " + source.text(),
                         error);
}

Status remove_link() {
  for (const bool six : {false, true}) {
    const auto routes = read_routes(six, true);
    if (!routes) return tl::unexpected(routes.error());
    for (const IpPrefix& to : *routes) {
      const int error = ask_rtnetlink(RTM_DELROUTE, 0, route_message(to));
      if (error != 0 && error != ESRCH)
        return netlink_failure("cannot remove the route to " + to.text(), error);
    }
  }
  if (!workloads::find_interface(kServiceLink)) return {};
  const int error = ask_rtnetlink(RTM_DELLINK, 0, link_message(kServiceLink, 0));
  if (error != 0)
    return netlink_failure(std::string("cannot remove the link ") + kServiceLink, error);
  return {};
}

Status check_range_is_free(const IpPrefix& range) {
  const auto refuse = [&](const std::string& what) {
    return fail(Code::InvalidArgument, "services.range: " + range.text() +
                                           " overlaps this node's " + what +
                                           ": take one that no network uses");
  };
  const auto addresses = workloads::read_addresses(range.ip.six, 0);
  if (!addresses) return tl::unexpected(addresses.error());
  for (const workloads::PresentAddress& one : *addresses) {
    if (network_has(range, one.prefix.ip)) return refuse("address " + one.prefix.text());
  }
  const auto routes = read_routes(range.ip.six, false);
  if (!routes) return tl::unexpected(routes.error());
  for (const IpPrefix& to : *routes) {
    // Ignore /0 and /1: tunnels split their default route into two halves.
    if (to.length > 1 && (network_has(range, to.ip) || network_has(to, range.ip))) {
      return refuse("route to " + to.text());
    }
  }
  return {};
}

}  // namespace muster::discovery
