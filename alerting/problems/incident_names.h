// Decides which incident each new cluster alert joins, so that a pager rings once for one problem.
//
// Pure. An alert's incident is its annotation kIncident, and never changes while the alert fires.
#pragma once

#include <vector>

#include "alerting/alert.h"
#include "alerting/availability_rules.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Node failures at most this far apart form one incident, such as the loss of a rack.
inline constexpr std::chrono::seconds kFailTogetherWithin{15};

// `alerts` holds all firing cluster alerts.
void name_incidents(const ClusterState& state, const AvailabilityContext& context, WallTime now,
                    std::vector<Alert>& alerts);

}  // namespace muster::alerting
