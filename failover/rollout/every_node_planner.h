// Plans a workload with `on: every node`, and rolls it out node by node.
//
// Core; lives while that workload is planned.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "failover/placement/placer.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

class EveryNodePlanner {
 public:
  EveryNodePlanner(PlanDraft& draft, PlacementHolds& holds, Placer& placer,
                   const RolloutLimits& limits)
      : draft_(draft), holds_(holds), placer_(placer), limits_(limits) {}

  void cover_nodes(const WorkloadRecord& record);

 private:
  void stop_ousted(const WorkloadRecord& record);
  // Each stops instances of earlier revisions, and returns why one stays although its turn has
  // come.
  [[nodiscard]] std::string change_nodes(const WorkloadRecord& record, const Copies& all);
  [[nodiscard]] std::string roll_nodes(const WorkloadRecord& record, const Copies& all);
  [[nodiscard]] std::uint32_t fresh_on_nodes(const WorkloadRecord& record, const Copies& all) const;
  [[nodiscard]] std::pair<std::uint32_t, std::uint32_t> nodes_in_change(
      const WorkloadRecord& record, const Copies& all) const;
  [[nodiscard]] std::string why_kept(const WorkloadRecord& record, const Copies& all,
                                     const Placement& old);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const RolloutLimits& limits_;
};

}  // namespace muster::failover
