// What do the masters remember of why things are as they are?
//
// Pure functions of ClusterState::decisions, and of the events of versions that kept none.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Those that are `wanted`, oldest first. It is asked with an event and Decision::workload. Beside
// events there are the kinds "committed", "alert-firing" and "alert-resolved", which have the
// sequence of the event before them.
[[nodiscard]] std::vector<Decision> decisions_about(
    const ClusterState& state,
    const std::function<bool(const EventRecord&, const std::string&)>& wanted);

// The fingerprint of the alert that fires and whose own begins with `id`. NotFound: there is none;
// InvalidArgument: there are several.
[[nodiscard]] Result<std::string> alert_meant(const ClusterState& state, const std::string& id);

}  // namespace muster::failover
