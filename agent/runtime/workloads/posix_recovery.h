// Finds the processes that an earlier agent of this node has started.
//
// A driver (control groups, /proc). Blocks; used before the control loop runs.
#pragma once

#include <string>
#include <vector>

#include "agent/core/instance/supervisor.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "workloads/process/posix_lineage.h"

namespace muster::agent {

// The name of the control groups of a process instance, in every hierarchy.
[[nodiscard]] std::string control_group_prefix(const WorkloadContext& context);
[[nodiscard]] std::string control_group_name(const WorkloadContext& context, InstanceId instance);
// Identifies the processes of an instance that has no control group.
[[nodiscard]] workloads::Lineage lineage_of(const WorkloadContext& context, InstanceId instance,
                                            const workloads::Process& leader);

// Determines which stored instances still run, including a process that was started but not yet
// stored. Kills the leftovers of the other instances, and instances that are not stored. Drivers
// other than "process" report the state of their instances later, from watch().
std::vector<RecoveredInstance> recover(std::vector<workloads::StoredInstance> stored,
                                       const WorkloadContext& context);

}  // namespace muster::agent
