// Stops instances: those on vacated nodes, those of earlier revisions, and those too many.
//
// Core; lives for one plan.
#pragma once

#include <set>
#include <string>

#include "failover/placement/plan_draft.h"

namespace muster::failover {

class Trimmer {
 public:
  explicit Trimmer(PlanDraft& draft) : draft_(draft) {}

  void vacate(const WorkloadRecord& record);
  void stop_replaced(const WorkloadRecord& record);  // without a surging rollout
  void trim(const WorkloadRecord& record);

 private:
  [[nodiscard]] bool is_spare_standby(const WorkloadRecord& record, const Placement& copy);
  [[nodiscard]] const Placement* needless(const Copies& copies) const;
  void free_shared_index(const WorkloadRecord& record);
  [[nodiscard]] std::set<InstanceId> yielding(const WorkloadRecord& record, const Copies& copies);
  [[nodiscard]] bool keeps_original(const WorkloadSpec& spec, const Placement& original,
                                    const Placement& replacement);

  PlanDraft& draft_;
};

// The reason for stopping an instance that has been replaced.
[[nodiscard]] std::string why_it_goes(const PlanDraft& draft, const WorkloadRecord& record,
                                      const Placement& old);

}  // namespace muster::failover
