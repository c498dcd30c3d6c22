// Keeps what the healing rule reads: which instances and revisions have been ready, where, how
// long they needed, and what came of second instances.
//
// Pure; for Applying, whose commands call it. It changes nothing before kHealingSince.
#pragma once

#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

void suppose_readiness(ClusterState& state);             // when it reaches that version
void note_placed(ClusterState& state, Placement& copy);  // it is about to be
// `copy` is of `state`, and its status is about to become `said`.
void note_report(ClusterState& state, Placement& copy, const InstanceStatus& said, WallTime at);
void note_forgotten(ClusterState& state, InstanceId instance, WallTime at);  // it is about to be

// Does nothing if the instance that `second` replaces is gone.
void open_second_try(ClusterState& state, Placement& second, bool proven, WallTime at);
void fail_second_try(ClusterState& state, Placement& stopped);  // if it is a second instance

void add_start_failure(std::vector<StartFailure>& failures, StartFailure failure);

}  // namespace muster::failover
