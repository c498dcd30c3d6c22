// The built-in alerts about what is down, unhealthy or one step from that.
//
// A core; one for each term of a coordinator. Unlike those of alerting/rules.h they do not follow
// from the state alone, so everybody else knows them from their records.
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

// Rules of users may have these names too: they were free in earlier releases.
inline constexpr std::array<std::string_view, 16> kAvailabilityAlertNames{
    "CheckFailed",        "CheckUnknown",         "CheckWarning",
    "ComponentFailing",   "MasterRedundancyLost", "NodeLeft",
    "NodeRenewalOverdue", "NodeUnhealthy",        "NodeUnreachable",
    "ProbeBlind",         "ReceiverFailing",      "RolloutReverted",
    "WorkloadDown",       "EndpointUnreachable",  "InstanceTakenOut",
    "ServiceErrors"};

inline constexpr std::chrono::seconds kDownFor{30};
inline constexpr std::chrono::minutes kLeftFor{10};

struct Surroundings {  // what only the coordinator knows; the pointers may be null
  const CowMap<std::string, std::string>* waits = nullptr;  // failover::Plan::waits
  const UnreachableNodes* unreachable = nullptr;
  std::vector<NodeName> voters{};
  std::string_view own_interface{};  // of the coordinator's floating IP
  // The serial of the certificate that a node says it uses; empty: not known.
  std::function<std::string_view(const NodeName&)> serial_in_use{};
};

// Instances of it shall run all the time.
[[nodiscard]] bool is_wanted(const ClusterState& state, const WorkloadRecord& record);
// Some instance is ready, and within reach of its clients as far as the masters know.
[[nodiscard]] bool is_served(const ClusterState& state, const WorkloadRecord& record);

// Its leases run out without a coordinator, and it then serves nobody.
[[nodiscard]] bool stops_without_quorum(const WorkloadSpec& spec);
// It is registered, and its service or its node is in Consul's maintenance mode.
[[nodiscard]] bool is_in_maintenance(const ClusterState& state, const CheckSpec& spec);

// How many nodes are cordoned, draining or leaving, or were shut down a short while ago.
[[nodiscard]] std::size_t nodes_in_maintenance(const ClusterState& state, WallTime now);

class AvailabilityRules {
 public:
  // Adds those that fire. To be called on every change and once a second.
  void evaluate(const ClusterState& state, WallTime now, const std::string& cluster,
                const Surroundings& around, std::vector<Alert>& alerts);
  // As of the last evaluation: it is not served, or only since a moment.
  [[nodiscard]] bool is_down(std::string_view workload) const {
    return outages_.contains(std::string(workload));
  }

 private:
  class Evaluation;
  struct Outage {
    WallTime since{};
    WallTime served_since{};  // 0: it is not. A process that ends again at once has served nobody
    bool fires = false;
    std::string why{};
  };
  void follow(const ClusterState& state, WallTime now);
  void resume_firing(const ClusterState& state, WallTime now);
  void sweep(const ClusterState& state, WallTime now);
  // `unseen`: an outage may have begun before this coordinator.
  void follow_workload(const ClusterState& state, const std::string& name, WallTime now,
                       bool unseen);

  ClusterState state_;  // its nodes, workloads and placements, as they were
  bool followed_ = false;
  // Workloads from this name on have not been read yet; nothing: all have.
  std::optional<std::string> unswept_ = "";
  std::map<std::string, Outage> outages_;
  std::set<std::string> reverted_;
  std::set<InstanceId> blind_;
};

}  // namespace muster::alerting
