// Finds the processes that an earlier agent of this node has started.
//
// A driver (control groups, /proc). Blocks; before the control loop runs.
#pragma once

#include <string>
#include <vector>

#include "agent/core/instance/supervisor.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "workloads/process/posix_lineage.h"

namespace muster::agent {

// What the control groups of an instance that is a process are called, wherever they are.
[[nodiscard]] std::string control_group_prefix(const Surroundings& around);
[[nodiscard]] std::string control_group_name(const Surroundings& around, InstanceId instance);
// By which its processes are known where it has no control group.
[[nodiscard]] workloads::Lineage lineage_of(const Surroundings& around, InstanceId instance,
                                            const workloads::Process& leader);

// Which of the stored instances still run, a process that was started but not saved included. What
// others have left is ended, and so are instances that are not stored. What has become of instances
// of other drivers, those say when they watch.
std::vector<RecoveredInstance> recover(std::vector<workloads::StoredInstance> stored,
                                       const Surroundings& around);

}  // namespace muster::agent
