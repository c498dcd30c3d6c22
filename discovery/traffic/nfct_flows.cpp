#include "discovery/traffic/nfct_flows.h"

#include <cerrno>
#include <cstring>
#include <memory>
#include <vector>

#include <libnetfilter_conntrack/libnetfilter_conntrack.h>

#include "base/posix_netlink.h"

namespace muster::discovery {
namespace {

using Tracked = std::unique_ptr<nf_conntrack, decltype(&nfct_destroy)>;

struct Dump {
  const IpPrefix& range;
  const Ending& ending;
  std::vector<Tracked> doomed{};
  std::set<Flow> connections{};

  [[nodiscard]] Peer peer(const nf_conntrack* entry, nf_conntrack_attr four, nf_conntrack_attr six,
                          nf_conntrack_attr port) const {
    Peer out{{range.ip.six, {}}, ntohs(nfct_get_attr_u16(entry, port))};
    const void* bytes = nfct_get_attr(entry, out.ip.six ? six : four);
    if (bytes != nullptr) std::memcpy(out.ip.bytes.data(), bytes, out.ip.size());
    return out;
  }

  static int on_entry(nf_conntrack_msg_type /*type*/, nf_conntrack* entry, void* self) {
    Dump& dump = *static_cast<Dump*>(self);
    const Flow flow{dump.peer(entry, ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV6_SRC, ATTR_ORIG_PORT_SRC),
                    dump.peer(entry, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST, ATTR_ORIG_PORT_DST)};
    if (!network_has(dump.range, flow.to.ip)) return NFCT_CB_CONTINUE;
    const Peer endpoint =
        dump.peer(entry, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC, ATTR_REPL_PORT_SRC);
    const bool tcp = nfct_get_attr_u8(entry, ATTR_L4PROTO) == IPPROTO_TCP;
    const bool connected = tcp && (nfct_get_attr_u32(entry, ATTR_STATUS) & IPS_SEEN_REPLY) != 0;
    const bool dead = dump.ending.dead.contains(endpoint);
    const bool astray = dump.ending.unlisted.contains(endpoint) || endpoint == flow.to;
    if (!dead && (connected || !astray)) return NFCT_CB_CONTINUE;
    if (connected) dump.connections.insert(flow);
    dump.doomed.emplace_back(entry, nfct_destroy);
    return NFCT_CB_STOLEN;
  }
};

}  // namespace

Result<std::set<Flow>> forget_flows(const IpPrefix& range, const Ending& ending) {
  const std::unique_ptr<nfct_handle, decltype(&nfct_close)> kernel(nfct_open(CONNTRACK, 0),
                                                                   nfct_close);
  Dump dump{range, ending};
  const std::uint32_t family = range.ip.six ? AF_INET6 : AF_INET;
  if (!kernel || nfct_callback_register(kernel.get(), NFCT_T_ALL, Dump::on_entry, &dump) != 0 ||
      nfct_query(kernel.get(), NFCT_Q_DUMP, &family) != 0) {
    return netlink_failure("cannot list the connections that the kernel tracks", errno);
  }
  nfct_callback_unregister(kernel.get());
  for (const Tracked& entry : dump.doomed) {
    if (nfct_query(kernel.get(), NFCT_Q_DESTROY, entry.get()) == 0 || errno == ENOENT) continue;
    return netlink_failure("cannot have the kernel forget a connection", errno);
  }
  return std::move(dump.connections);
}

}  // namespace muster::discovery
