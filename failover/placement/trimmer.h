// Stops instances that are on draining or leaving nodes, or are surplus.
//
// Core; lives while its workload is planned.
#pragma once

#include <set>
#include <string>

#include "failover/placement/plan_draft.h"

namespace muster::failover {

class Trimmer {
 public:
  explicit Trimmer(PlanDraft& draft) : draft_(draft) {}

  void vacate();
  void trim();

 private:
  [[nodiscard]] bool is_repaired(const Placement& placement);
  [[nodiscard]] bool is_spare_standby(const Placement& placement);
  [[nodiscard]] std::set<InstanceId> yielding(const InstanceSets& instances);
  [[nodiscard]] bool keeps_original(const WorkloadSpec& spec, const Placement& original,
                                    const Placement& replacement);

  PlanDraft& draft_;
  const WorkloadRecord& record_ = draft_.workload();
};

}  // namespace muster::failover
