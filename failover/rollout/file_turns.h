// Lets one instance after another take new files, or restart for them.
//
// Core.
#pragma once

#include "failover/placement/plan_draft.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

void grant_turns(PlanDraft& draft, const RolloutLimits& limits, const WorkloadRecord& record);

}  // namespace muster::failover
