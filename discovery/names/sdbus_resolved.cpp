#include "discovery/names/sdbus_resolved.h"

#include <utility>

#include <systemd/sd-bus.h>

#include "base/hosts.h"

namespace muster::discovery {
namespace {

constexpr int kFamilyFour = 2, kFamilySix = 10;  // AF_INET, AF_INET6

int append_server(sd_bus_message* to, int link, const Address& server) {
  const IpAddress ip = parse_ip(reached_here(server.host)).value();
  int done = sd_bus_message_append(to, "i", link);
  if (done >= 0) done = sd_bus_message_open_container(to, 'a', "(iayqs)");
  if (done >= 0) done = sd_bus_message_open_container(to, 'r', "iayqs");
  if (done >= 0) done = sd_bus_message_append(to, "i", ip.six ? kFamilySix : kFamilyFour);
  if (done >= 0) done = sd_bus_message_append_array(to, 'y', ip.bytes.data(), ip.size());
  if (done >= 0) done = sd_bus_message_append(to, "qs", server.port, "");
  if (done >= 0) done = sd_bus_message_close_container(to);
  return done < 0 ? done : sd_bus_message_close_container(to);
}

}  // namespace

Status SdbusResolved::keep(int link, const Naming& naming) {
  const auto owner = daemon_.owner();
  if (!owner) return tl::unexpected(owner.error());
  const std::string whom = *owner + " " + std::to_string(link);
  if (whom == told_) return {};
  const auto no = [&](sd_bus_message* to) { return sd_bus_message_append(to, "is", link, "no"); };
  // The server comes last: until then no name goes this way.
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
    const auto done =
        daemon_.call("/org/freedesktop/resolve1", "org.freedesktop.resolve1.Manager", member, fill);
    if (!done) return tl::unexpected(done.error());
  }
  told_ = whom;
  return {};
}

}  // namespace muster::discovery
