// Decides whether an instance must be paused or killed when its lease cannot be renewed.
//
// Pure. Fencing protects only a successor, so it is off while there can be none.
#pragma once

#include "base/model/instance_index.h"

namespace muster::failover {

// `all` has all instances of the workload. Fencing stays on until the instance has held its lease.
[[nodiscard]] bool must_be_fenced(const ClusterState& state, const WorkloadRecord& record,
                                  const Placement& placement, const Placements& all);

}  // namespace muster::failover
