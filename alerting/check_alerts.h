// The alerts CheckFailed, CheckWarning and CheckUnknown.
//
// A core; one for each term of a coordinator. It goes from one state to the next at the cost of
// what has changed.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class CheckAlerts {
 public:
  // Adds those that fire: one for each check, or for each of its nodes if each has its own state.
  void evaluate(const ClusterState& state, const std::string& cluster, WallTime now,
                std::vector<Alert>& alerts, const CheckObservations& observations = {});

 private:
  CowMap<std::string, CheckRecord> checks_;  // as they were
  std::set<std::string> not_passing_;
};

}  // namespace muster::alerting
