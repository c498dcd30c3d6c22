// Stops instances that are on draining or leaving nodes, have an earlier revision, or are surplus.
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
  void stop_replaced(const WorkloadRecord& record);  // not for a rollout with surge
  void trim(const WorkloadRecord& record);

 private:
  [[nodiscard]] bool is_repaired(const WorkloadRecord& record, const Placement& placement);
  [[nodiscard]] bool is_spare_standby(const WorkloadRecord& record, const Placement& placement);
  [[nodiscard]] const Placement* needless(const InstanceSets& instances) const;
  void free_shared_index(const WorkloadRecord& record);
  [[nodiscard]] std::set<InstanceId> yielding(const WorkloadRecord& record,
                                              const InstanceSets& instances);
  [[nodiscard]] bool keeps_original(const WorkloadSpec& spec, const Placement& original,
                                    const Placement& replacement);

  PlanDraft& draft_;
};

// The reason for stopping an instance that has been replaced.
[[nodiscard]] std::string why_replaced(const PlanDraft& draft, const WorkloadRecord& record,
                                       const Placement& old);

}  // namespace muster::failover
