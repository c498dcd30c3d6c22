// Moves one instance after another to emptier nodes, while a rebalance is under way.
//
// Core.
#pragma once

#include "failover/placement/plan_draft.h"

namespace muster::failover {

// Pre: the state has a rebalance.
void plan_rebalance(PlanDraft& draft);

}  // namespace muster::failover
