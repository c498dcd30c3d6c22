// Maintains the records that Healer (failover/healing/healer.h) reads: which instances and
// revisions have been ready, on which nodes, how long they took to start, and the outcome of second
// instances.
//
// Pure; called by the commands in Applying. It changes nothing while the state's version is below
// 0.11.
#pragma once

#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

void assume_past_readiness(ClusterState& state);  // Called when the state reaches 0.11.
void declare_shared_data(ClusterState& state);    // Called when the state reaches 0.13.
// Called just before the instance is placed.
void note_placed(ClusterState& state, Placement& placement);
// `placement` is part of `state`, and its status is about to become `reported`.
void note_report(ClusterState& state, Placement& placement, const InstanceStatus& reported,
                 WallTime at);
// Called after a report has replaced the status of `placement`.
void note_data_use(ClusterState& state, const Placement& placement);
void note_stopped(ClusterState& state, Placement& stopped, WallTime at);
// Called just before the workload is deleted.
void remember_deleted_data(ClusterState& state, const WorkloadRecord& record);
// Called just before the instance is forgotten.
void note_forgotten(ClusterState& state, InstanceId instance, WallTime at);

// Does nothing if the instance that `second` replaces is gone.
void open_second_try(ClusterState& state, Placement& second, bool proven, WallTime at);

void add_start_failure(std::vector<StartFailure>& failures, StartFailure failure);

}  // namespace muster::failover
