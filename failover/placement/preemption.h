// Makes room for an instance at the expense of workloads with a lower priority.
//
// Core; a step of one plan.
#pragma once

#include <string_view>

#include "failover/placement/holds.h"
#include "failover/placement/plan_draft.h"

namespace muster::failover {

// Stops or moves lower-priority instances to make room. Returns false if that cannot help. Every
// plan reserves the room again until it is free, so that no victim gets a part of it back.
// If `only` is not empty, only that node is examined.
[[nodiscard]] bool preempt(PlanDraft& draft, PlacementHolds& holds, const WorkloadRecord& record,
                           std::string_view only = {});

}  // namespace muster::failover
