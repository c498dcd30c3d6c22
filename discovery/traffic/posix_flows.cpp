#include "discovery/traffic/posix_flows.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include "base/io/posix_netlink.h"

namespace muster::discovery {
namespace {

constexpr std::uint32_t kSynSentSeconds = 120;  // nf_conntrack_tcp_timeout_syn_sent's default
// more than a round trip within a region
constexpr auto kAnswerAwaited = std::chrono::milliseconds(50);

struct Entry {
  Flow flow;
  Peer endpoint;
  bool tcp = false;
  bool connected = false;
  bool masqueraded = false;
  std::string key;  // the attributes by which the kernel finds the entry
};
using EntryFilter = std::function<bool(const Entry&)>;

int ask_conntrack(std::uint16_t request, int flags, bool six, const std::string& attributes,
                  const EachMessage& each = {}) {
  const nfgenmsg head{static_cast<std::uint8_t>(six ? AF_INET6 : AF_INET), NFNETLINK_V0, 0};
  return ask_netlink(NETLINK_NETFILTER,
                     static_cast<std::uint16_t>(NFNL_SUBSYS_CTNETLINK << 8 | request), flags,
                     std::string(netlink_bytes(head)) + attributes, each);
}

constexpr std::uint16_t nested(std::uint16_t type) { return type | NLA_F_NESTED; }

std::string port_attribute(std::uint16_t type, std::uint16_t port) {
  return netlink_attribute(type, netlink_bytes(htons(port)));
}

// The contents of CTA_TUPLE_ORIG or CTA_TUPLE_REPLY.
std::string tcp_tuple(const Peer& from, const Peer& to) {
  const bool six = from.ip.six;
  const std::string addresses =
      netlink_attribute(six ? CTA_IP_V6_SRC : CTA_IP_V4_SRC, netlink_bytes(from.ip)) +
      netlink_attribute(six ? CTA_IP_V6_DST : CTA_IP_V4_DST, netlink_bytes(to.ip));
  const std::string protocol =
      netlink_attribute(CTA_PROTO_NUM, netlink_bytes(std::uint8_t{IPPROTO_TCP})) +
      port_attribute(CTA_PROTO_SRC_PORT, from.port) + port_attribute(CTA_PROTO_DST_PORT, to.port);
  return netlink_attribute(nested(CTA_TUPLE_IP), addresses) +
         netlink_attribute(nested(CTA_TUPLE_PROTO), protocol);
}

// A protocol without ports has port 0.
Flow flow_of_tuple(std::string_view tuple, bool six) {
  const std::string_view addresses = attribute_among(tuple, nested(CTA_TUPLE_IP));
  const std::string_view protocol = attribute_among(tuple, nested(CTA_TUPLE_PROTO));
  const auto peer = [&](std::uint16_t address, std::uint16_t port) {
    return Peer{
        {six, netlink_value<decltype(IpAddress::bytes)>(attribute_among(addresses, address))},
        ntohs(netlink_value<std::uint16_t>(attribute_among(protocol, port)))};
  };
  return {peer(six ? CTA_IP_V6_SRC : CTA_IP_V4_SRC, CTA_PROTO_SRC_PORT),
          peer(six ? CTA_IP_V6_DST : CTA_IP_V4_DST, CTA_PROTO_DST_PORT)};
}

// Returns nothing if the connection does not go to `range`.
std::optional<Entry> entry_of(std::string_view message, const IpPrefix& range) {
  const std::string_view original = attribute_in<nfgenmsg>(message, nested(CTA_TUPLE_ORIG));
  const Flow flow = flow_of_tuple(original, range.ip.six);
  if (!network_has(range, flow.to.ip)) return std::nullopt;
  const std::string_view reply = attribute_in<nfgenmsg>(message, nested(CTA_TUPLE_REPLY));
  const std::string_view protocol = attribute_among(original, nested(CTA_TUPLE_PROTO));
  const bool tcp =
      netlink_value<std::uint8_t>(attribute_among(protocol, CTA_PROTO_NUM)) == IPPROTO_TCP;
  const std::uint32_t status =
      ntohl(netlink_value<std::uint32_t>(attribute_in<nfgenmsg>(message, CTA_STATUS)));
  // The key always has a tuple: a deletion without one would empty the whole table.
  std::string key = netlink_attribute(nested(CTA_TUPLE_ORIG), original);
  if (const std::string_view zone = attribute_in<nfgenmsg>(message, CTA_ZONE); !zone.empty())
    key += netlink_attribute(CTA_ZONE, zone);
  return Entry{.flow = flow,
               .endpoint = flow_of_tuple(reply, range.ip.six).from,
               .tcp = tcp,
               .connected = tcp && (status & IPS_SEEN_REPLY) != 0,
               .masqueraded = (status & IPS_SRC_NAT) != 0,
               .key = std::move(key)};
}

// Deletes the entries of the flows to `range` that `is_wanted` selects, and calls then() right
// after each deletion.
//
// An unanswered SYN may still be in transit, and a connection hangs if its entry is deleted just as
// the answer arrives. So each entry is examined again after the time that a live instance needs to
// answer.
Status take_flows(const IpPrefix& range, const EntryFilter& is_wanted,
                  const std::function<Status(const Entry&)>& then) {
  const bool six = range.ip.six;
  std::vector<Entry> wanted;
  const EachMessage collect = [&](std::string_view message) {
    std::optional<Entry> entry = entry_of(message, range);
    if (entry && is_wanted(*entry)) wanted.push_back(std::move(*entry));
  };
  if (const int error = ask_conntrack(IPCTNL_MSG_CT_GET, NLM_F_DUMP, six, "", collect); error != 0)
    return netlink_failure("cannot list the connections that the kernel tracks", error);
  const std::vector<Entry> found = std::exchange(wanted, {});
  if (std::ranges::any_of(found, [](const Entry& one) { return one.tcp && !one.connected; }))
    std::this_thread::sleep_for(kAnswerAwaited);
  for (const Entry& listed : found) {
    wanted.clear();
    int error = ask_conntrack(IPCTNL_MSG_CT_GET, 0, six, listed.key, collect);
    if (error != 0 && error != ENOENT)
      return netlink_failure("cannot ask the kernel for a connection", error);
    if (wanted.empty()) continue;
    error = ask_conntrack(IPCTNL_MSG_CT_DELETE, 0, six, wanted.front().key);
    if (error != 0 && error != ENOENT)
      return netlink_failure("cannot have the kernel forget a connection", error);
    if (Status done = then(wanted.front()); !done) return done;
  }
  return {};
}

// Creates an entry as if the NAT rules had chosen `to`. EEXIST means that the SYN was retransmitted
// meanwhile.
Status redirect_flow(const Flow& flow, const Peer& to) {
  const bool six = to.ip.six;
  const std::string state = netlink_attribute(CTA_PROTOINFO_TCP_STATE,
                                              netlink_bytes(std::uint8_t{TCP_CONNTRACK_SYN_SENT}));
  const std::string ports = port_attribute(CTA_PROTONAT_PORT_MIN, to.port) +
                            port_attribute(CTA_PROTONAT_PORT_MAX, to.port);
  const std::string destination =
      netlink_attribute(six ? CTA_NAT_V6_MINIP : CTA_NAT_V4_MINIP, netlink_bytes(to.ip)) +
      netlink_attribute(nested(CTA_NAT_PROTO), ports);
  const std::string entry =
      netlink_attribute(nested(CTA_TUPLE_ORIG), tcp_tuple(flow.from, flow.to)) +
      netlink_attribute(nested(CTA_TUPLE_REPLY), tcp_tuple(flow.to, flow.from)) +
      netlink_attribute(CTA_TIMEOUT, netlink_bytes(htonl(kSynSentSeconds))) +
      netlink_attribute(nested(CTA_PROTOINFO),
                        netlink_attribute(nested(CTA_PROTOINFO_TCP), state)) +
      netlink_attribute(nested(CTA_NAT_DST), destination);
  const int error = ask_conntrack(IPCTNL_MSG_CT_NEW, NLM_F_CREATE | NLM_F_EXCL, six, entry);
  if (error == 0 || error == EEXIST) return {};
  return netlink_failure("cannot divert a connection", error);
}

}  // namespace

Result<std::set<Flow>> forget_flows(const IpPrefix& range, const StalePeers& stale) {
  const auto should_forget = [&](const Entry& one) {
    const bool is_misdirected =
        stale.unlisted.contains(one.endpoint) || one.endpoint == one.flow.to;
    return stale.dead.contains(one.endpoint) || (!one.connected && is_misdirected);
  };
  std::set<Flow> connections;
  const Status done = take_flows(range, should_forget, [&](const Entry& one) {
    if (one.connected) connections.insert(one.flow);
    return Status();
  });
  if (!done) return tl::unexpected(done.error());
  return connections;
}

Result<std::set<Peer>> connected_endpoints(const IpPrefix& range) {
  std::set<Peer> endpoints;
  const EachMessage collect = [&](std::string_view message) {
    const std::optional<Entry> entry = entry_of(message, range);
    if (!entry || !entry->connected) return;
    const std::string_view tcp = attribute_among(
        attribute_in<nfgenmsg>(message, nested(CTA_PROTOINFO)), nested(CTA_PROTOINFO_TCP));
    const auto state = netlink_value<std::uint8_t>(attribute_among(tcp, CTA_PROTOINFO_TCP_STATE));
    // A client that has closed its sending half still waits for the answer.
    if (state == TCP_CONNTRACK_ESTABLISHED || state == TCP_CONNTRACK_FIN_WAIT ||
        state == TCP_CONNTRACK_CLOSE_WAIT)
      endpoints.insert(entry->endpoint);
  };
  const int error = ask_conntrack(IPCTNL_MSG_CT_GET, NLM_F_DUMP, range.ip.six, "", collect);
  if (error != 0)
    return netlink_failure("cannot list the connections that the kernel tracks", error);
  return endpoints;
}

Status divert_flows(const IpPrefix& range, const Detours& detours) {
  const auto is_stuck = [&](const Entry& one) {
    const auto detour = detours.find(one.flow.to);
    return one.tcp && !one.connected && !one.masqueraded && detour != detours.end() &&
           detour->second.from.contains(one.endpoint);
  };
  std::size_t turn = 0;
  return take_flows(range, is_stuck, [&](const Entry& one) {
    const std::vector<Peer>& others = detours.at(one.flow.to).to;
    return redirect_flow(one.flow, others[turn++ % others.size()]);
  });
}

}  // namespace muster::discovery
