// In which order do the kernel and HAProxy hear of a change of services?
//
// A driver (those of discovery/traffic). One thread, which it blocks. First nothing new goes to a
// failed node, then open connections to it end: so whoever connects again finds another.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "collector/prometheus_exposition.h"
#include "discovery/traffic/endings.h"
#include "discovery/traffic/posix_nat.h"
#include "discovery/traffic/posix_router.h"

namespace muster::agent {

// How a part is, by its key in muster.yaml; repeats do no harm. Any thread.
using ReportPart = std::function<void(const char* part, const Status& works)>;

struct TrafficHost {
  std::string agent_id;
  std::shared_ptr<workloads::Launcher> launcher;
};

class PosixTraffic {
 public:
  // Adopts what the agent before has left. `config` and `instruments` outlive this object. Pre:
  // prepare_traffic().
  PosixTraffic(const Config& config, const TrafficHost& host, collector::Instruments& instruments,
               ReportPart report);

  // With every change, and several times a second. Until there is a list, all stays as it is.
  void follow(const View& view);

 private:
  void follow_addresses(const View& view, discovery::Ending& ending);
  void follow_suspects(const View& view);
  void follow_routes(const discovery::ServiceList& list);
  [[nodiscard]] Status end_connections(const discovery::Ending& ending);

  const Config& config_;
  collector::Instruments& instruments_;
  ReportPart report_;
  std::optional<discovery::PosixNat> nat_;
  std::uint64_t nat_index_ = 0;       // of the list that it has
  discovery::Containers containers_;  // likewise
  std::chrono::steady_clock::time_point nat_again_{};
  std::uint64_t member_changes_ = 0;  // when suspects_ were taken
  std::set<NodeName> suspects_;
  std::chrono::steady_clock::time_point divert_at_{};
  std::optional<discovery::PosixRouter> router_;
  discovery::Endings endings_;
};

// Takes away what an agent with another configuration has left, and makes directories. Fails with
// InvalidArgument where services.range is in use on this node.
[[nodiscard]] Status prepare_traffic(const Config& config, const TrafficHost& host);
// Of a node that leaves: its router, virtual addresses and link.
[[nodiscard]] Status remove_traffic(const Config& config, const TrafficHost& host);

}  // namespace muster::agent
