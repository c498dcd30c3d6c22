// Exchanges the instances of an open rollout, within its surge and unavailability budget.
//
// Core; lives while its workload is planned.
#pragma once

#include "failover/placement/placer.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

class SurgePlanner {
 public:
  SurgePlanner(PlanDraft& draft, PlacementHolds& holds, Placer& placer, const RolloutLimits& limits)
      : draft_(draft), holds_(holds), placer_(placer), limits_(limits) {}

  void surge(const WorkloadRecord& record);   // places new instances
  void retire(const WorkloadRecord& record);  // then stops old ones

 private:
  [[nodiscard]] bool surge_once(const WorkloadRecord& record);  // false: nothing more now
  void make_room_for_repair(const WorkloadRecord& record);      // Pre: there is a fallback()
  [[nodiscard]] bool would_free_room(const WorkloadRecord& record, const Placement& old);
  [[nodiscard]] const Placement* next_to_retire(const WorkloadRecord& record);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const RolloutLimits& limits_;
  bool crowded_ = false;  // a new instance waits for an old one to end
};

}  // namespace muster::failover
