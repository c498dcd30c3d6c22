#include "discovery/traffic/nfct_flows.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack_tcp.h>

#include "base/io/posix_netlink.h"

namespace muster::discovery {
namespace {

using Tracked = std::unique_ptr<nf_conntrack, decltype(&nfct_destroy)>;
using Kernel = std::unique_ptr<nfct_handle, decltype(&nfct_close)>;

constexpr std::uint32_t kSynSentSeconds = 120;  // nf_conntrack_tcp_timeout_syn_sent's default
constexpr auto kAnswerAwaited = std::chrono::milliseconds(50);  // beyond a region's round trip

struct Entry {
  Flow flow;
  Peer endpoint;
  bool tcp = false;
  bool connected = false;
  bool masqueraded = false;
};

Peer peer_in(const nf_conntrack* entry, bool six, nf_conntrack_attr ipv4, nf_conntrack_attr ipv6,
             nf_conntrack_attr port) {
  Peer out{{six, {}}, ntohs(nfct_get_attr_u16(entry, port))};
  const void* bytes = nfct_get_attr(entry, six ? ipv6 : ipv4);
  if (bytes != nullptr) std::memcpy(out.ip.bytes.data(), bytes, out.ip.size());
  return out;
}

Entry entry_of(const nf_conntrack* one, bool six) {
  const std::uint32_t status = nfct_get_attr_u32(one, ATTR_STATUS);
  const bool tcp = nfct_get_attr_u8(one, ATTR_L4PROTO) == IPPROTO_TCP;
  return {{peer_in(one, six, ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV6_SRC, ATTR_ORIG_PORT_SRC),
           peer_in(one, six, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST, ATTR_ORIG_PORT_DST)},
          peer_in(one, six, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC, ATTR_REPL_PORT_SRC),
          tcp,
          tcp && (status & IPS_SEEN_REPLY) != 0,
          (status & IPS_SRC_NAT) != 0};
}

struct Dump {
  const IpPrefix& range;
  std::function<bool(const Entry&)> is_wanted;
  std::vector<Tracked> wanted{};

  static int on_entry(nf_conntrack_msg_type /*type*/, nf_conntrack* tracked, void* self) {
    Dump& dump = *static_cast<Dump*>(self);
    const Entry entry = entry_of(tracked, dump.range.ip.six);
    if (!network_has(dump.range, entry.flow.to.ip) || !dump.is_wanted(entry))
      return NFCT_CB_CONTINUE;
    dump.wanted.emplace_back(tracked, nfct_destroy);
    return NFCT_CB_STOLEN;
  }
};

// Has the kernel forget the flows to the range that are wanted; then() follows each at once.
//
// A SYN without an answer may just be under way, and a connection that is forgotten as its answer
// comes hangs. So each is looked at again, after the time that a living copy takes.
Status take_flows(Dump dump, const std::function<Status(nfct_handle*, const Entry&)>& then) {
  const Kernel kernel(nfct_open(CONNTRACK, 0), nfct_close);
  const std::uint32_t family = dump.range.ip.six ? AF_INET6 : AF_INET;
  if (!kernel || nfct_callback_register(kernel.get(), NFCT_T_ALL, Dump::on_entry, &dump) != 0 ||
      nfct_query(kernel.get(), NFCT_Q_DUMP, &family) != 0) {
    return netlink_failure("cannot list the connections that the kernel tracks", errno);
  }
  const std::vector<Tracked> found = std::exchange(dump.wanted, {});
  const auto is_connecting = [&](const Tracked& one) {
    const Entry entry = entry_of(one.get(), dump.range.ip.six);
    return entry.tcp && !entry.connected;
  };
  if (std::ranges::any_of(found, is_connecting)) std::this_thread::sleep_for(kAnswerAwaited);
  for (const Tracked& then_seen : found) {
    if (nfct_query(kernel.get(), NFCT_Q_GET, then_seen.get()) != 0 && errno != ENOENT)
      return netlink_failure("cannot ask the kernel for a connection", errno);
    if (dump.wanted.empty()) continue;
    const Tracked one = std::move(std::exchange(dump.wanted, {}).front());
    if (nfct_query(kernel.get(), NFCT_Q_DESTROY, one.get()) != 0 && errno != ENOENT)
      return netlink_failure("cannot have the kernel forget a connection", errno);
    if (Status done = then(kernel.get(), entry_of(one.get(), dump.range.ip.six)); !done)
      return done;
  }
  return {};
}

// As if the rules had chosen `to`. EEXIST: the SYN has come again meanwhile.
Status lead(nfct_handle* kernel, const Flow& flow, const Peer& to) {
  const Tracked made(nfct_new(), nfct_destroy);
  if (!made) return netlink_failure("cannot divert a connection", ENOMEM);
  nf_conntrack* entry = made.get();
  const bool six = to.ip.six;
  nfct_set_attr_u8(entry, ATTR_L3PROTO, six ? AF_INET6 : AF_INET);
  nfct_set_attr(entry, six ? ATTR_IPV6_SRC : ATTR_IPV4_SRC, flow.from.ip.bytes.data());
  nfct_set_attr(entry, six ? ATTR_IPV6_DST : ATTR_IPV4_DST, flow.to.ip.bytes.data());
  nfct_set_attr_u8(entry, ATTR_L4PROTO, IPPROTO_TCP);
  nfct_set_attr_u16(entry, ATTR_PORT_SRC, htons(flow.from.port));
  nfct_set_attr_u16(entry, ATTR_PORT_DST, htons(flow.to.port));
  nfct_setobjopt(entry, NFCT_SOPT_SETUP_REPLY);
  nfct_set_attr_u8(entry, ATTR_TCP_STATE, TCP_CONNTRACK_SYN_SENT);
  nfct_set_attr_u32(entry, ATTR_TIMEOUT, kSynSentSeconds);
  nfct_set_attr(entry, six ? ATTR_DNAT_IPV6 : ATTR_DNAT_IPV4, to.ip.bytes.data());
  nfct_set_attr_u16(entry, ATTR_DNAT_PORT, htons(to.port));
  if (nfct_query(kernel, NFCT_Q_CREATE, entry) == 0 || errno == EEXIST) return {};
  return netlink_failure("cannot divert a connection", errno);
}

}  // namespace

Result<std::set<Flow>> forget_flows(const IpPrefix& range, const Ending& ending) {
  const auto is_doomed = [&](const Entry& one) {
    const bool astray = ending.unlisted.contains(one.endpoint) || one.endpoint == one.flow.to;
    return ending.dead.contains(one.endpoint) || (!one.connected && astray);
  };
  std::set<Flow> connections;
  const Status done = take_flows({range, is_doomed}, [&](nfct_handle*, const Entry& one) {
    if (one.connected) connections.insert(one.flow);
    return Status();
  });
  if (!done) return tl::unexpected(done.error());
  return connections;
}

Status divert_flows(const IpPrefix& range, const Detours& detours) {
  const auto is_held = [&](const Entry& one) {
    const auto detour = detours.find(one.flow.to);
    return one.tcp && !one.connected && !one.masqueraded && detour != detours.end() &&
           detour->second.from.contains(one.endpoint);
  };
  std::size_t turn = 0;
  return take_flows({range, is_held}, [&](nfct_handle* kernel, const Entry& one) {
    const std::vector<Peer>& others = detours.at(one.flow.to).to;
    return lead(kernel, one.flow, others[turn++ % others.size()]);
  });
}

}  // namespace muster::discovery
