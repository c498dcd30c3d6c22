// Moves one instance after another to emptier nodes during a rebalance.
//
// Core.
#pragma once

#include "failover/placement/plan_draft.h"

namespace muster::failover {

// Pre: a rebalance is in progress.
void plan_rebalance(PlanDraft& draft);

}  // namespace muster::failover
