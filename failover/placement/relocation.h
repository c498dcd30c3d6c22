// Finds the instances that must leave their node although it is neither draining nor leaving.
//
// Core; internal to the planner. Such instances are marked in SpecialCases::displaced, and are then
// replaced and stopped as in a drain. An instance must leave because of a label, a taint, a
// rebalance or a higher priority. If a better node exists, an instance also leaves when:
// - its node cannot start it;
// - the link of its floating IP is down;
// - it is a standby that shares the node of the active instance, or could not be promoted there.
//
// An instance that does not start is stopped if a workload of a lower priority needs its room.
#pragma once

#include "failover/placement/plan_draft.h"

namespace muster::failover {

void find_displaced(PlanDraft& draft, const WorkloadRecord& record);

// Whether this draining node can take an instance of the workload back before the drain's deadline.
[[nodiscard]] bool takes_back(const PlanDraft& draft, const WorkloadRecord& record,
                              const NodeName& name);
// If the workload is complete and ready, returns an instance whose index is a duplicate; else null.
[[nodiscard]] const Placement* with_duplicate_index(PlanDraft& draft, const WorkloadRecord& record);

}  // namespace muster::failover
