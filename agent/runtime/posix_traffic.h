// In which order do the kernel and HAProxy hear of a change of services?
//
// A driver (those of discovery/traffic). Each class has a thread of its own, which it blocks: a
// reload of HAProxy takes seconds, and so do many rules. First nothing new goes to a failed node,
// then open connections to it end: so whoever connects again finds another.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/runtime/host/posix_drain_watch.h"
#include "agent/runtime/host/prometheus_request_metrics.h"
#include "collector/exposition/prometheus_exposition.h"
#include "discovery/traffic/endings.h"
#include "discovery/traffic/posix_nat.h"
#include "discovery/traffic/posix_router.h"

namespace muster::agent {

// How a part is, by its key in muster.yaml; repeats do no harm. Any thread.
using ReportPart = std::function<void(const char* part, const Status& works)>;

using ReportTraffic = std::function<void(TrafficReport)>;  // any thread

struct TrafficHost {
  std::string agent_id;
  std::shared_ptr<workloads::Launcher> launcher;
};

// Both adopt what the agent before has left. `config` and `instruments` outlive them. Pre:
// prepare_traffic(). follow() is called with every change, and often where there is a range or a
// router to look after. Until there is a list, all stays as it is.

// What goes to an endpoint's own address: the connections of programs, and the router if there is
// one.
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
  const Published<RouteCertificates>& certificates_;  // null: not known yet
  bool had_outliers_ = false;                         // in the last report
  RequestMetrics metrics_{instruments_};
  std::optional<discovery::PosixRouter> router_;
  discovery::Endings endings_;
};

// What goes to a virtual address. Pre: services.range.
class PosixVirtualTraffic {
 public:
  PosixVirtualTraffic(const Config& config, collector::Instruments& instruments, ReportPart report,
                      DrainWatch drains);
  void follow(const View& view);

 private:
  void follow_addresses(const View& view, discovery::Ending& ending);
  void follow_suspects(const View& view);
  [[nodiscard]] std::set<std::uint64_t> open_drains(const std::vector<Drain>& drains,
                                                    const discovery::ServiceList& list);

  const Config& config_;
  collector::Instruments& instruments_;
  ReportPart report_;
  DrainWatch drains_;
  IpPrefix range_;
  discovery::PosixNat nat_;
  std::uint64_t nat_index_ = 0;       // of the list that it has
  discovery::Containers containers_;  // likewise
  std::chrono::steady_clock::time_point nat_again_{};
  std::uint64_t member_changes_ = 0;  // when suspects_ were taken
  std::set<NodeName> suspects_;
  std::chrono::steady_clock::time_point divert_at_{};
  discovery::Endings endings_;
};

// Takes away what an agent with another configuration has left, and makes directories. Fails with
// InvalidArgument where services.range is in use on this node.
[[nodiscard]] Status prepare_traffic(const Config& config, const TrafficHost& host);
// Of a node that leaves: its router, virtual addresses and link. It waits for open requests.
[[nodiscard]] Status remove_traffic(const Config& config, const TrafficHost& host,
                                    const discovery::ServiceList& list);

}  // namespace muster::agent
