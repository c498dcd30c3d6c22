// Lets one instance at a time reload or restart for new config files or secrets. The permission to
// do so is called a turn.
//
// Core.
#pragma once

#include "failover/placement/plan_draft.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

void grant_turns(PlanDraft& draft, const RolloutLimits& limits, const WorkloadRecord& record);

}  // namespace muster::failover
