// Keeps a job's record in step with its workload.
//
// Core; internal to failover/state.
#pragma once

#include "base/model/cluster_state.h"
#include "failover/state/applying.h"
#include "failover/state/revising.h"

namespace muster::failover {

// Updates the job record after a new revision. New files alone do not start another run.
void update_job_record(Applying& applying, const WorkloadSpec& before, const WorkloadRecord& record,
                       RevisionCause cause);
// Call after a report. Gives an attempt the StartPermit that it asks for.
void permit_start(Placement& placement);
// Call before an instance is stopped or forgotten. If it is an attempt that may have begun, and
// its run has no result of it, this records one.
void count_attempt(Applying& applying, InstanceId instance, const std::string& why);
// Restarts the timeout of the runs that have waited for an instance, which is now forgotten.
void note_attempt_gone(ClusterState& state, const std::string& name, WallTime at);
// Starts another run if `spec` is a job without a schedule whose last run has failed. Returns what
// was done; empty if nothing.
[[nodiscard]] std::string retry_failed_job(Applying& applying, const WorkloadSpec& spec);

}  // namespace muster::failover
