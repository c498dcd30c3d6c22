// Evaluates the alerts CheckFailed, CheckWarning and CheckUnknown.
//
// A core; one for each term of a coordinator. It tracks the state incrementally, so the cost
// depends only on what has changed.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class CheckAlerts {
 public:
  // Appends the firing alerts: one per check, or one per node if the check has a state per node.
  void evaluate(const ClusterState& state, const std::string& cluster, WallTime now,
                std::vector<Alert>& alerts, const CheckObservations& observations = {});

 private:
  CowMap<std::string, CheckRecord> checks_;  // as of the previous evaluation
  std::set<std::string> not_passing_;
};

}  // namespace muster::alerting
