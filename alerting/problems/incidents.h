// Makes an incident of each of the cluster's alerts: it lasts until recovery is seen, names its
// present cause, and knows whether it follows from the failure of a node.
//
// A core; one for each term of a coordinator. What it must remember is in the alerts' records.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "alerting/availability_rules.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Nodes that fail no further apart than this are one incident, such as the loss of a rack.
inline constexpr std::chrono::seconds kFailTogetherWithin{15};

class Incidents {
 public:
  // `alerts`: all that the rules have found. `availability` has just evaluated `state`.
  void complete(const ClusterState& state, const AvailabilityRules& availability,
                const Surroundings& around, WallTime now, std::vector<Alert>& alerts);

 private:
  CowMap<std::string, AlertRecord> records_;  // as they were
  std::set<std::string> firing_;              // the fingerprints of the cluster's own among them
};

// Its rule no longer finds anything, but its subject was not seen to recover.
[[nodiscard]] bool awaits_recovery(const ClusterState& state, const AlertRecord& record);

}  // namespace muster::alerting
