// Records setbacks (the failures that flap budgets count), and hands the work of one instance over
// to another.
//
// Core; internal to failover/state.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/model/cluster_state.h"
#include "failover/state/applying.h"

namespace muster::failover {

// Appends the setback, with the time of the command.
void add_setback(const Applying& applying, Setbacks& setbacks, Setback setback);
// Adds a setback to the workload if a failure has forced this placement.
void count_move(Applying& applying, const Placement& placement);

// Stops all instances of the workload but this exclusive one.
void stop_other_instances(Applying& applying, const Placement& placement, Cause cause);
// Records that earlier holders can no longer be active in failsafe mode. Called when the instance
// is promoted under this fencing token.
void end_earlier_failsafe(ClusterState& state, InstanceId instance, std::uint64_t token);

// Whether the holder of a lease is well, so that a move can be called off if its onRelease fails.
[[nodiscard]] bool is_planned_move(const ClusterState& state, const Placement& holder);
// Sets Placement::is_release_waived for those that owe a release, unless the workload insists on
// it with `awaitRelease: true`. Pre: the workload exists.
void waive_releases(ClusterState& state, const std::string& workload,
                    const std::function<bool(const Placement&)>& is_meant);
// Call after a report has replaced the status `before`. Keeps WorkloadRecord::failed_release, and
// calls the move off.
void note_release(Applying& applying, InstanceId instance, const InstanceStatus& before);

}  // namespace muster::failover
