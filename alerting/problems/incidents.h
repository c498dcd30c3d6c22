// Turns cluster alerts into incidents. An alert keeps firing until recovery is observed, names its
// current cause, and joins the incident of what has caused it.
//
// A core; one for each term of a coordinator. Its state is in the alert records, apart from recent
// relapses.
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
  struct Relapse {
    WallTime ended_at{};    // of the last alert that lasted long enough to reach a person
    WallTime well_since{};  // while the next one is held
  };
  [[nodiscard]] bool may_relapse(const ClusterState& state, const std::string& id,
                                 const AlertRecord& record, WallTime now);

  std::map<std::string, Relapse> relapses_;   // by fingerprint; only of nodes and their checks
  CowMap<std::string, AlertRecord> records_;  // as of the previous call
  std::set<std::string> firing_;  // the fingerprints of the firing cluster alerts in records_
};

// Whether the alert's rule no longer matches, but its subject has not been seen to recover.
[[nodiscard]] bool awaits_recovery(const ClusterState& state, const AlertRecord& record,
                                   WallTime now);

}  // namespace muster::alerting
