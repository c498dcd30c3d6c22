// Evaluates the alerts ComponentFailing and ReceiverFailing.
//
// A core; one for each term of a coordinator.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "alerting/problems/failing_receivers.h"

namespace muster::alerting {

class ComponentAlerts {
 public:
  // Appends the firing alerts to `alerts`. Call on every change and once a second.
  void evaluate(const ClusterState& state, const std::string& cluster, const AlertingConfig& config,
                const WholeMatch& whole_match, WallTime now, std::vector<Alert>& alerts);

 private:
  void add_components(const ClusterState& state, const std::string& cluster, WallTime now,
                      std::vector<Alert>& alerts) const;

  CowMap<NodeName, NodeRecord> nodes_;  // as of the previous evaluation
  std::set<NodeName> faulty_;
  FailingReceivers receivers_;
  WallTime receivers_at_{};
};

}  // namespace muster::alerting
