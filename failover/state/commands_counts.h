// Sets a workload's instance count independently of its spec.
//
// Core; internal to failover/state.
#pragma once

#include <string>

#include "base/model/cluster_state.h"
#include "failover/state/applying.h"
#include "failover/state/revising.h"

namespace muster::failover {

// Updates the count for a new revision, before `record` gets that revision's spec. A workload that
// gets an autoscaler keeps its current number of instances.
void recount(WorkloadRecord& record, const RevisionChange& change);

// Returns the response to the command.
std::string set_count(Applying& applying, WorkloadRecord& record, ReplicaCount count,
                      const std::string& why);

}  // namespace muster::failover
