// Applies changes of services to the kernel and to HAProxy, in the right order.
//
// A driver (uses the drivers of discovery/traffic). Each class runs on its own thread and blocks
// it, because reloading HAProxy or installing many rules takes seconds. New traffic to a failed
// node is stopped before its open connections are closed, so that a client that reconnects reaches
// another node.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agent/config/config.h"
#include "agent/runtime/host/posix_drain_watch.h"
#include "agent/runtime/host/prometheus_request_metrics.h"
#include "api/view.h"
#include "collector/exposition/prometheus_exposition.h"
#include "discovery/traffic/posix_nat.h"
#include "discovery/traffic/posix_router.h"
#include "discovery/traffic/stale_peers.h"

namespace muster::agent {

// Reports the status of a component, named by its key in muster.yaml. Repeated reports are
// harmless. Any thread.
using ReportPart = std::function<void(const char* part, const Status& works)>;

using ReportTraffic = std::function<void(TrafficReport)>;  // any thread

struct TrafficHost {
  std::string agent_id;
  std::shared_ptr<workloads::Launcher> launcher;
};

// Both classes below adopt what the previous agent set up. `config` and `instruments` outlive them.
// Pre: prepare_traffic(). follow() is called on every change, and also frequently if services.range
// or the HTTP load balancer is enabled. Nothing is changed until the list of services is known.

// Handles traffic to an endpoint's own address: the connections of programs, and the HTTP load
// balancer if it is enabled.
class PosixDirectTraffic {
 public:
  PosixDirectTraffic(const Config& config, const TrafficHost& host,
                     collector::Instruments& instruments, ReportPart report,
                     ReportTraffic report_traffic, DrainWatch drains,
                     const Published<RouteCertificates>& certificates);
  void follow(const View& view);

 private:
  void follow_routes(const discovery::ServiceList& list);
  void count_requests(const discovery::ServiceList& list);

  const Config& config_;
  collector::Instruments& instruments_;
  ReportPart report_;
  ReportTraffic report_traffic_;
  DrainWatch drains_;
  const Published<RouteCertificates>& certificates_;  // holds null until they are known
  bool had_outliers_ = false;                         // in the last report
  RequestMetrics metrics_{instruments_};
  std::optional<discovery::PosixRouter> router_;
  discovery::StalePeerTracker endings_;
};

// Handles traffic to service IPs. Pre: services.range is set.
class PosixServiceIpTraffic {
 public:
  PosixServiceIpTraffic(const Config& config, collector::Instruments& instruments,
                        ReportPart report, DrainWatch drains);
  void follow(const View& view);

 private:
  void follow_addresses(const View& view, discovery::StalePeers& ending);
  void follow_suspects(const View& view);
  [[nodiscard]] std::set<std::uint64_t> open_drains(const std::vector<Drain>& drains,
                                                    const discovery::ServiceList& list);

  const Config& config_;
  collector::Instruments& instruments_;
  ReportPart report_;
  DrainWatch drains_;
  IpPrefix range_;
  discovery::PosixNat nat_;
  std::uint64_t nat_index_ = 0;       // of the list that nat_ has applied
  discovery::Containers containers_;  // as last applied by nat_
  std::chrono::steady_clock::time_point next_nat_sync_{};
  std::uint64_t member_changes_ = 0;  // its value when suspects_ was computed
  std::set<NodeName> suspects_;
  std::chrono::steady_clock::time_point divert_at_{};
  discovery::StalePeerTracker endings_;
};

// Removes what an agent with a different configuration has set up, and creates directories. Fails
// with InvalidArgument if services.range is already in use on this node.
[[nodiscard]] Status prepare_traffic(const Config& config, const TrafficHost& host);
// Removes the HTTP load balancer, the service IPs and muster's network interface from a node that
// leaves. Waits for open requests.
[[nodiscard]] Status remove_traffic(const Config& config, const TrafficHost& host,
                                    const discovery::ServiceList& list);

}  // namespace muster::agent
