#include "discovery/traffic/posix_router_stop.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <thread>

#include "base/model/workload.h"
#include "discovery/traffic/haproxy_config.h"
#include "discovery/traffic/haproxy_counters.h"
#include "discovery/traffic/spare_backends.h"

namespace muster::discovery {
namespace {

Duration stop_grace_of(const ServiceSettings& terms) {
  return terms.stop_grace == Duration{0} ? kDefaultRequestGrace : terms.stop_grace;
}

// True if a connection on one of these local ports has bytes that its client has not received.
// HAProxy may then still hold more of that response, although the instance has sent all of it.
bool has_unsent_bytes(const std::set<std::uint32_t>& ports) {
  constexpr std::uint32_t kEstablished = 1;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    for (std::string line; std::getline(table, line);) {
      std::ranges::replace(line, ':', ' ');
      std::istringstream fields(line);
      std::string skipped;
      std::uint32_t port = 0;
      std::uint32_t state = 0;
      std::uint32_t unsent = 0;
      fields >> std::hex >> skipped >> skipped >> port >> skipped >> skipped >> state >> unsent;
      if (state == kEstablished && unsent != 0 && ports.contains(port)) return true;
    }
  }
  return false;
}

// Returns the grace period of each backend. Only HAProxy knows for certain which pool a spare
// serves.
std::map<std::string, Duration> graces_of_backends(PosixHaproxy& haproxy, const ServiceList& list) {
  std::map<std::string, Duration> graces;
  for (const auto& [name, service] : list.services) {
    for (const Pool& pool : layout_of(name, service.terms).pools)
      graces[pool.name] = stop_grace_of(service.terms);
  }
  const auto routes = haproxy.send_to_all_workers({std::string("show map ") + kRoutesFile});
  for (const auto& [spare, pool] : pools_of_spares(routes.value_or(""))) {
    if (graces.contains(pool)) graces[spare] = std::max(graces[spare], graces.at(pool));
  }
  return graces;
}

}  // namespace

Duration longest_stop_grace(const ServiceList& list) {
  Duration longest = kDefaultRequestGrace;
  for (const auto& [name, service] : list.services)
    longest = std::max(longest, stop_grace_of(service.terms));
  return longest;
}

// Does not wait for HAProxy to exit on its own, because an idle connection would keep it running
// for minutes.
void stop_after_requests(PosixHaproxy& haproxy, const RouterOptions& options,
                         const ServiceList& list) {
  constexpr auto kStopPollInterval = std::chrono::milliseconds(200);
  // Enough time for busy clients to get their last response.
  constexpr auto kQuietFor = std::chrono::seconds(1);
  const auto began = std::chrono::steady_clock::now();
  const auto until = began + longest_stop_grace(list);
  std::set<std::uint32_t> ports{options.http.port, options.https.port};
  for (const auto& [name, service] : list.services) ports.insert(service.terms.listen);
  if (!haproxy.runs() || !haproxy.send_to_all_workers(commands_before_stop()))
    return haproxy.stop();
  const std::map<std::string, Duration> graces = graces_of_backends(haproxy, list);
  haproxy.stop_gracefully();
  for (auto busy_at = began; haproxy.runs(); std::this_thread::sleep_for(kStopPollInterval)) {
    const auto now = std::chrono::steady_clock::now();
    const auto in_use =
        haproxy.send_to_all_workers({HaproxyCounters::kBackendsCommand}).map(backends_in_use);
    const bool has_requests = std::ranges::any_of(graces, [&](const auto& backend) {
      return now < began + backend.second && (!in_use || in_use->contains(backend.first));
    });
    if (has_requests || (now < until && has_unsent_bytes(ports))) busy_at = now;
    if (now >= busy_at + kQuietFor) break;
  }
  haproxy.stop();
}

}  // namespace muster::discovery
