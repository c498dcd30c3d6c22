// Which instances are to leave a node that is not vacated?
//
// Core; internal to the planner. It marks them (Unusual::ousted): they are then replaced and
// stopped as those of a drain are. One leaves for a label or a taint, a rebalance or a higher
// priority; and if another node can do better, because its node cannot start it, because the link
// of its floating IP is down, or because it is a standby beside the active instance or one that
// could not be promoted. One that does not start is stopped if a lower priority needs its room.
#pragma once

#include "failover/placement/plan_draft.h"

namespace muster::failover {

void find_ousted(PlanDraft& draft, const WorkloadRecord& record);

// This node can take an instance of the workload back while its drain has time left.
[[nodiscard]] bool takes_back(const PlanDraft& draft, const WorkloadRecord& record,
                              const NodeName& name);
// The workload is complete and ready, but this instance has the index of another; null: none has.
[[nodiscard]] const Placement* surplus_twin(PlanDraft& draft, const WorkloadRecord& record);

}  // namespace muster::failover
