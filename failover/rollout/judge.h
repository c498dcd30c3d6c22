// Evaluates an open rollout: which instances are healthy, and whether it continues, fails or is
// done.
//
// Core; lives while its workload is planned. docs/ROLLOUTS.md has the rules.
#pragma once

#include <string>

#include "failover/placement/holds.h"
#include "failover/placement/plan_draft.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

class RolloutJudge {
 public:
  RolloutJudge(PlanDraft& draft, PlacementHolds& holds, const RolloutLimits& limits)
      : draft_(draft), holds_(holds), limits_(limits) {}

  // Call before instances are placed or stopped. Returns true if the workload's record has changed.
  // Further steps then wait for the next plan.
  [[nodiscard]] bool judge();
  // Evaluates PlanDraft::refusal(). Call after the workload's other decisions. Returns true if it
  // made a decision.
  [[nodiscard]] bool judge_refusal();
  void conclude();  // call after judge_refusal()

 private:
  // Skips `node`, which cannot start the revision, or fails the rollout if a node was skipped
  // before or no other node is left. An empty `node` means that no node can start the revision.
  bool refuse(const NodeName& node, std::string why);
  bool blame(const Placement& placement, std::string why);
  [[nodiscard]] bool has_another_node(const NodeName& node) const;
  [[nodiscard]] bool is_without_instances();
  [[nodiscard]] std::string what_is_awaited(const Placements& fresh);
  [[nodiscard]] bool judge_requests();
  [[nodiscard]] bool judge_instances(const Placements& fresh);
  [[nodiscard]] bool judge_members(const Placements& fresh);
  [[nodiscard]] bool judge_gates(const Placements& fresh);
  // Returns true if an instance has become healthy for the first time.
  [[nodiscard]] bool note_healthy(const Placements& fresh);
  [[nodiscard]] std::string gate_without_data(const Placement& placement) const;
  bool step(RolloutStep step, std::string why = {}, NodeName node = {});

  PlanDraft& draft_;
  PlacementHolds& holds_;
  const RolloutLimits& limits_;
  const WorkloadRecord& record_ = draft_.workload();
};

}  // namespace muster::failover
