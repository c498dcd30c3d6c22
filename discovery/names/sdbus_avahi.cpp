#include "discovery/names/sdbus_avahi.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <utility>

#include <systemd/sd-bus.h>

#include "base/rng.h"

namespace muster::discovery {
namespace {

constexpr const char* kAvahi = "org.freedesktop.Avahi";
constexpr const char* kServer = "org.freedesktop.Avahi.Server";
constexpr const char* kGroup = "org.freedesktop.Avahi.EntryGroup";
// From avahi-common/defs.h and address.h.
constexpr std::int32_t kUnspecified = -1;  // every interface, both protocols
constexpr std::int32_t kRegistering = 1, kEstablished = 2;
// Skips the address lookup. The TXT record has the address, and the host name may belong to another
// machine by then.
constexpr std::uint32_t kNoAddress = 8;
constexpr std::size_t kInstanceBytesMax = 56;  // the limit is 63; leaves room for a number
constexpr std::size_t kNamesMax = 4096;

int append_service(sd_bus_message* to, const std::string& name, const Announcement& announcement) {
  int done = sd_bus_message_append(to, "iiussssq", kUnspecified, kUnspecified, 0, name.c_str(),
                                   kAnnouncedType, "", "", announcement.address.port);
  if (done >= 0) done = sd_bus_message_open_container(to, 'a', "ay");
  for (const std::string& one : txt_of(announcement)) {
    if (done >= 0) done = sd_bus_message_append_array(to, 'y', one.data(), one.size());
  }
  return done < 0 ? done : sd_bus_message_close_container(to);
}

struct Browsing {
  struct Item {
    std::string name;
    std::int32_t interface = 0;
    std::int32_t protocol = 0;
  };
  // by name, because Avahi reports an item for each interface and protocol
  std::map<std::string, Item> items;
  std::size_t asked = 0;  // resolve requests without an answer yet
  std::set<Announcement> found;

  static int on_item(sd_bus_message* message, void* self, sd_bus_error* /*error*/) {
    auto& items = static_cast<Browsing*>(self)->items;
    Item item;
    const char* name = nullptr;
    const bool read =
        sd_bus_message_read(message, "iis", &item.interface, &item.protocol, &name) > 0;
    if (read && items.size() < kNamesMax)
      items.emplace(name, Item{name, item.interface, item.protocol});
    return 0;
  }
  static int on_resolved(sd_bus_message* message, void* self, sd_bus_error* /*error*/) {
    Browsing& browsing = *static_cast<Browsing*>(self);
    --browsing.asked;
    if (sd_bus_message_skip(message, "iissssisq") < 0 ||
        sd_bus_message_enter_container(message, 'a', "ay") <= 0) {
      return 0;  // the service has disappeared
    }
    std::vector<std::string> txt;
    const void* bytes = nullptr;
    for (std::size_t size = 0; sd_bus_message_read_array(message, 'y', &bytes, &size) > 0;) {
      if (size != 0) txt.emplace_back(static_cast<const char*>(bytes), size);
    }
    if (auto one = announcement_in(txt)) browsing.found.insert(std::move(*one));
    return 0;
  }
};

void listen_for(sd_bus* bus, Duration time, const std::function<bool()>& enough) {
  const auto until = std::chrono::steady_clock::now() + time;
  while (!enough()) {
    const auto left =
        std::chrono::ceil<std::chrono::microseconds>(until - std::chrono::steady_clock::now())
            .count();
    const int handled = sd_bus_process(bus, nullptr);
    if (left <= 0 || handled < 0) return;
    if (handled == 0) sd_bus_wait(bus, static_cast<std::uint64_t>(left));
  }
}

}  // namespace

Status SdbusAvahi::withdraw() {
  const auto owner = daemon_.owner();
  if (!owner) return tl::unexpected(owner.error());
  const std::string group = std::exchange(group_, {});
  if (std::exchange(owner_, *owner) != *owner || group.empty()) return {};
  return daemon_.call(group.c_str(), kGroup, "Free").map([](const auto& /*nothing*/) {});
}

Status SdbusAvahi::announce(const Announcement& announcement) {
  const auto owner = daemon_.owner();
  const auto host = owner ? daemon_.text("/", kServer, "GetHostNameFqdn") : owner;
  if (!host) return tl::unexpected(host.error());
  if (!group_.empty() && *owner == owner_ && *host == host_ && announcement == announced_) {
    std::int32_t state = 0;
    const auto answer = daemon_.call(group_.c_str(), kGroup, "GetState");
    if (!answer) return tl::unexpected(answer.error());
    sd_bus_message_read(answer->get(), "i", &state);
    if (state == kRegistering || state == kEstablished) return {};
    ++conflicts_;
  }
  if (Status gone = withdraw(); !gone) return gone;
  const auto group = daemon_.text("/", kServer, "EntryGroupNew");
  if (!group) return tl::unexpected(group.error());
  group_ = *group;
  host_ = *host;
  announced_ = announcement;
  std::string name =
      (announcement.node + " of " + announcement.cluster).substr(0, kInstanceBytesMax);
  if (conflicts_ != 0) name += " #" + std::to_string(conflicts_ % 10000 + 1);
  auto done = daemon_.call(group_.c_str(), kGroup, "AddService", [&](sd_bus_message* to) {
    return append_service(to, name, announcement);
  });
  if (done) done = daemon_.call(group_.c_str(), kGroup, "Commit");
  return done.map([](const auto& /*nothing*/) {});
}

// Uses its own bus connection, so that closing the connection cancels all its requests.
Result<std::vector<Announcement>> browse_announcements(Duration time) {
  Browsing browsing;
  SdbusDaemon daemon(kAvahi, "avahi-daemon");
  if (const auto owner = daemon.owner(); !owner) return tl::unexpected(owner.error());
  // Subscribe before creating the browser, because it reports the known services at once.
  if (sd_bus_match_signal(daemon.bus(), nullptr, kAvahi, nullptr,
                          "org.freedesktop.Avahi.ServiceBrowser", "ItemNew", Browsing::on_item,
                          &browsing) < 0) {
    return fail(Code::Unavailable, "the system bus does not pass on what avahi-daemon finds");
  }
  const auto browser = daemon.call("/", kServer, "ServiceBrowserNew", [](sd_bus_message* to) {
    return sd_bus_message_append(to, "iissu", kUnspecified, kUnspecified, kAnnouncedType, "local",
                                 0);
  });
  if (!browser) return tl::unexpected(browser.error());
  listen_for(daemon.bus(), time, [] { return false; });
  std::vector<Browsing::Item> items;
  for (const auto& [name, item] : browsing.items) items.push_back(item);
  Rng rng(std::random_device{}());  // so that fake announcements cannot hide a real one forever
  rng.shuffle(items);
  items.resize(std::min(items.size(), kAnnouncementsMax));
  for (const auto& [name, interface, protocol] : items) {
    const int sent =
        sd_bus_call_method_async(daemon.bus(), nullptr, kAvahi, "/", kServer, "ResolveService",
                                 Browsing::on_resolved, &browsing, "iisssiu", interface, protocol,
                                 name.c_str(), kAnnouncedType, "local", kUnspecified, kNoAddress);
    if (sent >= 0) ++browsing.asked;
  }
  listen_for(daemon.bus(), std::chrono::seconds(1), [&] { return browsing.asked == 0; });
  std::vector<Announcement> found(browsing.found.begin(), browsing.found.end());
  rng.shuffle(found);
  return found;
}

}  // namespace muster::discovery
