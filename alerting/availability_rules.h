// Evaluates the built-in alerts about workloads and nodes that are down, unhealthy or at risk.
//
// A core; one for each term of a coordinator. Unlike the alerts of alerting/rules.h, these do not
// follow from the replicated state alone, so other components read them from the alert records.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/outage_series.h"
#include "base/health/health.h"
#include "base/model/cluster_state.h"
#include "base/serving/serving.h"
#include "base/serving/unreachable.h"

namespace muster::alerting {

struct AvailabilityContext {  // Facts that only the coordinator knows. The pointers may be null.
  const CowMap<std::string, std::string>* waits = nullptr;  // failover::Plan::waits
  const UnreachableNodes* unreachable = nullptr;
  std::vector<NodeName> voters{};
  std::string_view own_interface{};  // the network interface of the coordinator's floating IP
  // Returns the serial number of the certificate that a node reports using; empty if unknown.
  std::function<std::string_view(const NodeName&)> serial_in_use{};
  std::function<const std::vector<std::string>&(const ClusterState&, std::string_view service)>
      workloads_of_service{};
  std::map<NodeName, WallTime> unheard_since{};  // the voters that do not answer Raft's messages
  std::set<NodeName> failing_logs{};             // the voters that cannot write their logs
};

// Whether the workload stops serving without a coordinator, because its leases expire.
[[nodiscard]] bool stops_without_quorum(const WorkloadSpec& spec);

class AvailabilityRules {
 public:
  // Appends the firing alerts to `alerts`. Call on every change and once a second.
  void evaluate(const ClusterState& state, WallTime now, const std::string& cluster,
                const AvailabilityContext& context, std::vector<Alert>& alerts);

 private:
  class Evaluation;
  struct Trouble {
    // For a workload that has yet to start, and so has no outage on record: when that wait began.
    WallTime awaited_since{};
    WallTime planned_until{};  // when waits_by_plan() was last true
  };
  void follow(const ClusterState& state, WallTime now);
  void resume_firing(const ClusterState& state, WallTime now);
  void sweep(const ClusterState& state, WallTime now);
  // `unseen` means that an outage may have started before this coordinator's term.
  void follow_workload(const ClusterState& state, const std::string& name, WallTime now,
                       bool unseen);

  ClusterState state_;  // as of the previous evaluation; only the parts that follow() compares
  bool followed_ = false;
  WallTime began_{};  // the first evaluation
  // The first workload that the initial scan has not read yet; nullopt once the scan is complete.
  std::optional<std::string> unswept_ = "";
  std::map<std::string, Trouble>
      troubled_;  // the workloads that are down or have only just recovered
  std::map<NodeName, WallTime> failing_logs_;  // since when
  std::set<std::string> reverted_;
  std::set<InstanceId> blind_;
};

}  // namespace muster::alerting
