// Adds up the reports of all load balancers, for each workload and instance.
//
// Core; the coordinator has one for each term. The table is not replicated.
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
  void refresh(const ClusterState& state, Instant now);  // call about once a second
  [[nodiscard]] bool is_empty() const { return workloads_.empty() && balancers_.empty(); }

  // The next three functions return the results of the last refresh().
  [[nodiscard]] const TrafficSummaries& summaries() const { return summaries_; }
  [[nodiscard]] const std::map<std::string, FailedCanary>& failed_canaries() const {
    return failed_canaries_;
  }
  // The outliers that have failed their probation (in which they get a few requests again) at the
  // load balancers that carry most requests, each with the reason.
  [[nodiscard]] const std::map<InstanceId, std::string>& lasting_outliers() const {
    return lasting_outliers_;
  }

  // Whether a load balancer on another node has just had a response from the instance.
  [[nodiscard]] bool is_answering(const Placement& instance, Instant now) const;
  // Whether the instance has had overdue requests, and has not answered a single request yet.
  [[nodiscard]] bool awaits_first_answer(const Placement& instance) const;
  // Whether the load balancers reach the workload; nullopt if they have not tried lately.
  [[nodiscard]] std::optional<bool> is_served(const std::string& workload, Instant now) const;
  // Evaluates a traffic query of base/model/workload_rules.h. An `instance` of 0 means all
  // together.
  [[nodiscard]] double measure(const std::string& workload, InstanceId instance,
                               std::string_view query) const;

 private:
  static constexpr Duration kMemory = kTrafficRules.requests.shown_memory;
  struct EndpointTraffic {
    FadingTally tally{kMemory};
    Instant counted_at{};
    bool has_answered = false;
    bool had_overdue = false;
    Instant answered_other_node = Instant::min();
  };
  struct WorkloadTraffic {
    FadingTally total{kMemory};
    std::map<std::uint64_t, EndpointTraffic> endpoints;
    std::map<NodeName, FadingTally> balancers;
    CanaryComparison canary;
    FailureWatch failures;
    RequestTally step;  // since history->until
    std::shared_ptr<const TrafficHistory> history;
    Instant answered_at = Instant::min();
    Instant unconnected_since = kNever;  // the first failed connection after answered_at
    Instant counted_at{};
  };
  struct Balancer {
    std::vector<Outlier> outliers;
    std::vector<Outlier> slow;
    Instant reported_at{};
  };
  WorkloadTraffic& entry_of(const std::string& workload, Instant now);
  [[nodiscard]] const EndpointTraffic* find(const Placement& instance) const;  // may be null
  static void extend_history(WorkloadTraffic& workload, Instant now);
  void find_lasting(const WorkloadTraffic& workload, const TrafficSummary& summary, Instant now);

  std::map<std::string, WorkloadTraffic> workloads_;
  std::map<NodeName, Balancer> balancers_;  // only those that report outliers or slow endpoints
  bool has_refreshed_ = false;
  decltype(ClusterState::workloads) first_state_;  // the workloads at the first refresh()
  TrafficSummaries summaries_;
  std::map<std::string, FailedCanary> failed_canaries_;
  std::map<InstanceId, std::string> lasting_outliers_;
};

}  // namespace muster::failover
