// Plans a workload with `on: every node`, and rolls it out node by node.
//
// Core; lives while that workload is planned.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "failover/placement/holds.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

class EveryNodePlanner {
 public:
  EveryNodePlanner(PlanDraft& draft, PlacementHolds& holds, const RolloutLimits& limits)
      : draft_(draft), holds_(holds), limits_(limits) {}

  void cover_nodes(const WorkloadRecord& record);

 private:
  void stop_displaced(const WorkloadRecord& record);
  // Both stop instances of earlier revisions. They return why an instance stays although it is due
  // to be replaced.
  [[nodiscard]] std::string change_nodes(const WorkloadRecord& record, const InstanceSets& all);
  [[nodiscard]] std::string roll_nodes(const WorkloadRecord& record, const InstanceSets& all);
  [[nodiscard]] std::uint32_t fresh_on_nodes(const WorkloadRecord& record,
                                             const InstanceSets& all) const;
  [[nodiscard]] std::pair<std::uint32_t, std::uint32_t> nodes_in_change(
      const WorkloadRecord& record, const InstanceSets& all) const;
  [[nodiscard]] std::string why_kept(const WorkloadRecord& record, const InstanceSets& all,
                                     const Placement& old);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  const RolloutLimits& limits_;
};

}  // namespace muster::failover
