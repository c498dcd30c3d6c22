#include "discovery/names/sdbus_resolved.h"

#include <utility>

#include <systemd/sd-bus.h>

#include "base/hosts.h"

namespace muster::discovery {
namespace {

constexpr int kFamilyFour = 2, kFamilySix = 10;  // AF_INET, AF_INET6
constexpr const char* kManagerPath = "/org/freedesktop/resolve1";
constexpr const char* kManager = "org.freedesktop.resolve1.Manager";

int append_server(sd_bus_message* to, int link, const Address& server) {
  const IpAddress ip = parse_ip(local_connect_host(server.host)).value();
  int done = sd_bus_message_append(to, "i", link);
  if (done >= 0) done = sd_bus_message_open_container(to, 'a', "(iayqs)");
  if (done >= 0) done = sd_bus_message_open_container(to, 'r', "iayqs");
  if (done >= 0) done = sd_bus_message_append(to, "i", ip.six ? kFamilySix : kFamilyFour);
  if (done >= 0) done = sd_bus_message_append_array(to, 'y', ip.bytes.data(), ip.size());
  if (done >= 0) done = sd_bus_message_append(to, "qs", server.port, "");
  if (done >= 0) done = sd_bus_message_close_container(to);
  return done < 0 ? done : sd_bus_message_close_container(to);
}

// `resolvectl revert` removes the link's DNS server, and so may the node's network manager.
bool has_server(SdbusDaemon& daemon, int link) {
  const auto path = daemon.text(kManagerPath, kManager, "GetLink", [&](sd_bus_message* to) {
    return sd_bus_message_append(to, "i", link);
  });
  if (!path) return false;
  const auto servers =
      daemon.call(path->c_str(), "org.freedesktop.DBus.Properties", "Get", [](sd_bus_message* to) {
        return sd_bus_message_append(to, "ss", "org.freedesktop.resolve1.Link", "DNS");
      });
  return servers && sd_bus_message_enter_container(servers->get(), 'v', "a(iay)") > 0 &&
         sd_bus_message_enter_container(servers->get(), 'a', "(iay)") > 0 &&
         sd_bus_message_at_end(servers->get(), 0) == 0;
}

}  // namespace

Status SdbusResolved::configure(int link, const Naming& naming) {
  const auto owner = daemon_.owner();
  if (!owner) return tl::unexpected(owner.error());
  const std::string target = *owner + " " + std::to_string(link);
  if (target == configured_ && has_server(daemon_, link)) return {};
  const auto no = [&](sd_bus_message* to) { return sd_bus_message_append(to, "is", link, "no"); };
  // The server is set last, so that no query is sent to it before the other settings apply.
  const std::pair<const char*, SdbusDaemon::Fill> calls[]{
      {"SetLinkDefaultRoute", [&](auto* to) { return sd_bus_message_append(to, "ib", link, 0); }},
      {"SetLinkDomains",
       [&](auto* to) {
         return sd_bus_message_append(to, "ia(sb)", link, 1, naming.domain.c_str(), 1);
       }},
      {"SetLinkDNSSEC", no},
      {"SetLinkDNSOverTLS", no},
      {"SetLinkLLMNR", no},
      {"SetLinkMulticastDNS", no},
      {"SetLinkDNSEx", [&](auto* to) { return append_server(to, link, naming.dns); }}};
  for (const auto& [member, fill] : calls) {
    const auto done = daemon_.call(kManagerPath, kManager, member, fill);
    if (!done) return tl::unexpected(done.error());
  }
  configured_ = target;
  return {};
}

}  // namespace muster::discovery
