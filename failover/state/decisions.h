// Searches the decisions that the masters have recorded, and finds a firing alert by its ID.
//
// Pure functions of the replicated state. They also read the events of versions that recorded no
// decisions.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Returns the decisions that `wanted` accepts, oldest first. `wanted` is called with an event and
// Decision::workload. In addition to the kinds of events, there are the kinds "committed",
// "alert-firing" and "alert-resolved". Those have the sequence number of the preceding event.
[[nodiscard]] std::vector<Decision> decisions_about(
    const ClusterState& state,
    const std::function<bool(const EventRecord&, const std::string&)>& wanted);

// Returns the fingerprint of the firing alert whose fingerprint starts with `id`. Fails with
// NotFound if there is none, and with InvalidArgument if there are several.
[[nodiscard]] Result<std::string> find_firing_alert(const ClusterState& state,
                                                    const std::string& id);

}  // namespace muster::failover
