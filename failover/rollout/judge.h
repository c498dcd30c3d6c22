// Judges an open rollout: which instances are healthy, and whether it goes on, fails or is done.
//
// Core; lives while its workload is planned. docs/ROLLOUTS.md has the rules.
#pragma once

#include <string>

#include "failover/placement/plan_draft.h"
#include "failover/rollout/limits.h"

namespace muster::failover {

class RolloutJudge {
 public:
  RolloutJudge(PlanDraft& draft, const RolloutLimits& limits) : draft_(draft), limits_(limits) {}

  // Before instances are placed or stopped. True: its record has changed, and the rest waits for
  // the next plan.
  [[nodiscard]] bool judge(const WorkloadRecord& record);
  // After the workload's other decisions: of PlanDraft::refusal(). True: it has decided.
  [[nodiscard]] bool judge_refusal(const WorkloadRecord& record);
  void conclude(const WorkloadRecord& record);  // after that

 private:
  // `node` cannot start the revision; empty: none can.
  bool refuse(const WorkloadRecord& record, const NodeName& node, std::string why);
  bool blame(const WorkloadRecord& record, const Placement& copy, std::string why);
  [[nodiscard]] bool has_another_node(const WorkloadRecord& record, const NodeName& node) const;
  [[nodiscard]] bool is_without_instances(const WorkloadRecord& record);
  [[nodiscard]] bool judge_requests(const WorkloadRecord& record);
  [[nodiscard]] bool judge_copies(const WorkloadRecord& record, const Placements& fresh);
  [[nodiscard]] bool judge_members(const WorkloadRecord& record, const Placements& fresh);
  [[nodiscard]] bool judge_gates(const WorkloadRecord& record, const Placements& fresh);
  [[nodiscard]] bool note_healthy(const WorkloadRecord& record, const Placements& fresh);  // any
  [[nodiscard]] std::string gate_without_data(const WorkloadRecord& record,
                                              const Placement& copy) const;
  bool step(const WorkloadRecord& record, RollStep step, std::string why = {}, NodeName node = {});

  PlanDraft& draft_;
  const RolloutLimits& limits_;
};

}  // namespace muster::failover
