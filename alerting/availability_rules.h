// Evaluates the built-in alerts about workloads and nodes that are down, unhealthy or at risk.
//
// A core; one for each term of a coordinator. Unlike the alerts of alerting/rules.h, these do not
// follow from the replicated state alone, so other components read them from the alert records.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "base/model/cluster_state.h"
#include "base/model/unreachable.h"

namespace muster::alerting {

// User-defined rules may also use these names, because earlier releases did not reserve them.
inline constexpr std::array<std::string_view, 16> kAvailabilityAlertNames{
    "CheckFailed",        "CheckUnknown",         "CheckWarning",
    "ComponentFailing",   "MasterRedundancyLost", "NodeLeft",
    "NodeRenewalOverdue", "NodeUnhealthy",        "NodeUnreachable",
    "ProbeBlind",         "ReceiverFailing",      "RolloutReverted",
    "WorkloadDown",       "EndpointUnreachable",  "InstanceTakenOut",
    "ServiceErrors"};

inline constexpr std::chrono::seconds kDownFor{30};

struct AvailabilityContext {  // Facts that only the coordinator knows. The pointers may be null.
  const CowMap<std::string, std::string>* waits = nullptr;  // failover::Plan::waits
  const UnreachableNodes* unreachable = nullptr;
  std::vector<NodeName> voters{};
  std::string_view own_interface{};  // the network interface of the coordinator's floating IP
  // Returns the serial number of the certificate that a node reports using; empty if unknown.
  std::function<std::string_view(const NodeName&)> serial_in_use{};
};

// Whether the workload should have running instances at all times.
[[nodiscard]] bool is_wanted(const ClusterState& state, const WorkloadRecord& record);
// Whether an instance is ready and, as far as the masters know, reachable by its clients.
[[nodiscard]] bool is_served(const ClusterState& state, const WorkloadRecord& record);

// Whether the workload stops serving without a coordinator, because its leases expire.
[[nodiscard]] bool stops_without_quorum(const WorkloadSpec& spec);
// Whether the check is registered and its service or node is in Consul's maintenance mode.
[[nodiscard]] bool is_in_maintenance(const ClusterState& state, const CheckSpec& spec);

// Counts the nodes that are cordoned, draining or leaving, or were shut down recently.
[[nodiscard]] std::size_t nodes_in_maintenance(const ClusterState& state, WallTime now);

class AvailabilityRules {
 public:
  // Appends the firing alerts to `alerts`. Call on every change and once a second.
  void evaluate(const ClusterState& state, WallTime now, const std::string& cluster,
                const AvailabilityContext& context, std::vector<Alert>& alerts);
  // Whether, at the last evaluation, the workload was not served or had only just recovered.
  [[nodiscard]] bool is_down(std::string_view workload) const {
    return outages_.contains(std::string(workload));
  }

 private:
  class Evaluation;
  struct Outage {
    WallTime since{};
    // Zero if the workload is not served. A process that exits again at once is not a recovery.
    WallTime served_since{};
    bool fires = false;
    std::string why{};
  };
  void follow(const ClusterState& state, WallTime now);
  void resume_firing(const ClusterState& state, WallTime now);
  void sweep(const ClusterState& state, WallTime now);
  // `unseen` means that an outage may have started before this coordinator's term.
  void follow_workload(const ClusterState& state, const std::string& name, WallTime now,
                       bool unseen);

  ClusterState state_;  // the nodes, workloads and placements of the previous evaluation
  bool followed_ = false;
  // The first workload that the initial scan has not read yet; nullopt once the scan is complete.
  std::optional<std::string> unswept_ = "";
  std::map<std::string, Outage> outages_;
  std::set<std::string> reverted_;
  std::set<InstanceId> blind_;
};

}  // namespace muster::alerting
