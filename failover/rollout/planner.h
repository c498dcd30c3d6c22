// Replaces the instances of a workload that have an earlier revision or must move.
//
// Core; lives while its workload is planned. surge_steps.h has the rules of a rollout with surge.
#pragma once

#include "failover/placement/placer.h"
#include "failover/rollout/limits.h"
#include "failover/rollout/surge_steps.h"

namespace muster::failover {

class RolloutPlanner {
 public:
  RolloutPlanner(PlanDraft& draft, PlacementHolds& holds, Placer& placer,
                 const RolloutLimits& limits)
      : draft_(draft), holds_(holds), placer_(placer), limits_(limits) {}

  void add_instances();
  void retire();       // then stops old ones
  void cover_nodes();  // does both for `on: every node`

 private:
  // In an exclusive workload, the lease ensures that the old instance stops first.
  [[nodiscard]] bool surges() const { return record_.roll.open() && !record_.spec.exclusive; }
  [[nodiscard]] SurgeTally count();
  // These four return whether an instance was placed.
  [[nodiscard]] bool surge_once();
  [[nodiscard]] bool place(SurgeStep step, const SurgeTally& tally);
  [[nodiscard]] bool repair(SurgeStep step, const SurgeTally& tally, const Placement* replaces);
  [[nodiscard]] bool place_new(const SurgeTally& tally, const Placement* replaces);
  void make_room_for_repair();
  [[nodiscard]] const Revision& stable() const;  // Pre: stable_ is set
  [[nodiscard]] bool would_free_room(const Placement& old);
  [[nodiscard]] const Placement* surplus_canary(const Tally& tally);
  [[nodiscard]] OldInstance describe(const Placement& placement);
  // These two return the next instance to stop, or null: with surge, and without.
  [[nodiscard]] const Placement* next_to_retire();
  [[nodiscard]] const Placement* next_replaced();

  // --- planner_nodes.cpp ---
  void stop_displaced();
  // Both stop instances of earlier revisions, and return why one stays although it is due.
  [[nodiscard]] std::string change_nodes(const InstanceSets& all);
  [[nodiscard]] std::string roll_nodes(const InstanceSets& all);
  [[nodiscard]] std::uint32_t fresh_on_nodes(const InstanceSets& all) const;
  [[nodiscard]] std::pair<std::uint32_t, std::uint32_t> nodes_in_change(
      const InstanceSets& all) const;
  [[nodiscard]] std::string why_kept(const InstanceSets& all, const Placement& old);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const RolloutLimits& limits_;
  const WorkloadRecord& record_ = draft_.workload();
  const std::optional<Revision> stable_ = limits_.fallback();
  bool crowded_ = false;  // a new instance waits for an old one to stop
};

}  // namespace muster::failover
