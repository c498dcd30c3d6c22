// Adds up what all load balancers report, for each workload and instance.
//
// A core; the coordinator has one for a term. Nothing of it is replicated.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "failover/traffic/canary_comparison.h"
#include "failover/traffic/traffic_summary.h"

namespace muster::failover {

struct FailedCanary {
  std::uint64_t revision = 0;
  std::string why;
  bool operator==(const FailedCanary&) const = default;
};

class TrafficTable {
 public:
  void on_report(const ClusterState& state, const NodeName& balancer, const TrafficReport& report,
                 Instant now);
  void look(const ClusterState& state, Instant now);  // about once a second
  [[nodiscard]] bool is_empty() const { return workloads_.empty() && balancers_.empty(); }

  // These three: as of the last look.
  [[nodiscard]] const TrafficSummaries& summaries() const { return summaries_; }
  [[nodiscard]] const std::map<std::string, FailedCanary>& failed_canaries() const {
    return failed_canaries_;
  }
  // The instances that have failed their trial at the load balancers which carry most requests.
  [[nodiscard]] const std::map<InstanceId, std::string>& lasting_outliers() const {
    return lasting_outliers_;
  }

  // A load balancer has just had an answer from it. `anywhere`: also one on its own node.
  [[nodiscard]] bool is_answering(const Placement& instance, bool anywhere, Instant now) const;
  // One of the traffic queries of base/model/workload_rules.h. `instance`: 0 for all together.
  [[nodiscard]] double measure(const std::string& workload, InstanceId instance,
                               std::string_view query) const;

 private:
  static constexpr Duration kMemory = std::chrono::seconds(10);
  struct OfEndpoint {
    FadingTally tally{kMemory};
    Instant counted_at{};
    Instant answered_own_node = Instant::min();
    Instant answered_other_node = Instant::min();
  };
  struct OfWorkload {
    FadingTally total{kMemory};
    std::map<std::uint64_t, OfEndpoint> endpoints;
    std::map<NodeName, FadingTally> balancers;
    CanaryComparison canary;
    RequestTally step;  // since history->until
    std::shared_ptr<const TrafficHistory> history;
    Instant counted_at{};
  };
  struct Balancer {
    std::vector<Outlier> outliers;
    Instant heard_at{};
  };
  OfWorkload& entry_of(const std::string& workload, Instant now);
  static void extend_history(OfWorkload& workload, Instant now);
  void find_lasting(const OfWorkload& workload, const TrafficSummary& summary, Instant now);

  std::map<std::string, OfWorkload> workloads_;
  std::map<NodeName, Balancer> balancers_;  // that have outliers
  bool has_looked_ = false;
  decltype(ClusterState::workloads) first_state_;  // at the first look
  TrafficSummaries summaries_;
  std::map<std::string, FailedCanary> failed_canaries_;
  std::map<InstanceId, std::string> lasting_outliers_;
};

}  // namespace muster::failover
