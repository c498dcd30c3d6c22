// Evaluates the built-in alerts about failures that clients see: InstanceTakenOut,
// EndpointUnreachable and ServiceErrors.
//
// A core; one for each term of a coordinator.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/client_observations.h"
#include "alerting/alert.h"

namespace muster::agent {

class ClientAlerts {
 public:
  explicit ClientAlerts(std::string cluster) : cluster_(std::move(cluster)) {}

  // Appends the firing alerts to `alerts`. Call it about once a second.
  void evaluate(const ClusterState& state, const ClientObservations& seen, WallTime wall,
                Instant now, std::vector<alerting::Alert>& alerts);

 private:
  struct Firing {
    alerting::Alert alert;
    InstanceId instance = 0;  // the instance that the alert names
    Instant until{};  // the alert resolves after this time, unless the problem is found again
    double failure_share = 0;
  };
  using Key = std::pair<std::string, std::string>;  // the alert's name, and the workload

  void resume(const ClusterState& state, Instant now);
  Firing& fire(const char* name, const std::string& workload, WallTime wall, Instant now);
  void find_outliers(const std::string& workload, const failover::TrafficSummary& summary,
                     WallTime wall, Instant now);
  void find_errors(const std::string& workload, const failover::TrafficSummary& summary,
                   WallTime wall, Instant now);
  void find_unreachable(const ClusterState& state, const ClientObservations& seen, WallTime wall,
                        Instant now);

  std::string cluster_;
  bool has_resumed_ = false;
  std::map<Key, Firing> firing_;
};

}  // namespace muster::agent
