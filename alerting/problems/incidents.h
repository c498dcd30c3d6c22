// Turns cluster alerts into incidents. An alert keeps firing until recovery is observed, names its
// current cause, and joins the incident of what has caused it.
//
// A core; one for each term of a coordinator. All of its lasting state is in the alert records.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "alerting/availability_rules.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class Incidents {
 public:
  // `alerts` holds all alerts that the rules have found.
  void complete(const ClusterState& state, const AvailabilityContext& context, WallTime now,
                std::vector<Alert>& alerts);

 private:
  CowMap<std::string, AlertRecord> records_;  // as of the previous call
  std::set<std::string> firing_;  // the fingerprints of the firing cluster alerts in records_
};

// Whether the alert's rule no longer matches, but its subject has not been seen to recover.
[[nodiscard]] bool awaits_recovery(const ClusterState& state, const AlertRecord& record,
                                   WallTime now);

}  // namespace muster::alerting
