// Replaces the instances of an open rollout, within its surge and unavailability budget.
//
// Core; lives while its workload is planned. surge_steps.h has the rules.
#pragma once

#include "failover/placement/placer.h"
#include "failover/rollout/limits.h"
#include "failover/rollout/surge_steps.h"

namespace muster::failover {

class SurgePlanner {
 public:
  SurgePlanner(PlanDraft& draft, PlacementHolds& holds, Placer& placer, const RolloutLimits& limits)
      : draft_(draft),
        holds_(holds),
        placer_(placer),
        limits_(limits),
        stable_(limits.fallback()) {}

  void surge(const WorkloadRecord& record);   // places new instances
  void retire(const WorkloadRecord& record);  // then stops old ones

 private:
  [[nodiscard]] SurgeTally count(const WorkloadRecord& record);
  // These four return whether an instance was placed.
  [[nodiscard]] bool surge_once(const WorkloadRecord& record);
  [[nodiscard]] bool place(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally);
  [[nodiscard]] bool repair(const WorkloadRecord& record, SurgeStep step, const SurgeTally& tally,
                            const Placement* replaces);
  [[nodiscard]] bool place_new(const WorkloadRecord& record, const SurgeTally& tally,
                               const Placement* replaces);
  void make_room_for_repair(const WorkloadRecord& record);
  [[nodiscard]] const Revision& stable() const;  // Pre: stable_ is set
  [[nodiscard]] bool would_free_room(const WorkloadRecord& record, const Placement& old);
  [[nodiscard]] const Placement* surplus_canary(const WorkloadRecord& record, const Tally& tally);
  [[nodiscard]] OldInstance describe(const WorkloadRecord& record, const Placement& placement);
  [[nodiscard]] const Placement* next_to_retire(const WorkloadRecord& record);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const RolloutLimits& limits_;
  const std::optional<Revision> stable_;  // RolloutLimits::fallback()
  bool crowded_ = false;                  // a new instance waits for an old one to stop
};

}  // namespace muster::failover
