// Plans the runs of a job: places an instance for each task, and records how each task has ended.
#pragma once

#include <map>
#include <optional>

#include "failover/placement/placer.h"

namespace muster::failover {

class JobPlanner {
 public:
  JobPlanner(PlanDraft& draft, PlacementHolds& holds, Placer& placer)
      : draft_(draft), holds_(holds), placer_(placer) {}

  void run_job();

 private:
  using Attempts = std::map<NodeName, const Placement*>;  // by RunTask::node
  [[nodiscard]] bool advance(const JobRun& run, const Attempts& attempts);
  [[nodiscard]] std::optional<TaskResult> result_of(const RunTask& task, const Placement* attempt);
  // Returns why the run has waited too long for its first start; empty if it has not.
  [[nodiscard]] std::string why_too_late(const JobRun& run);
  [[nodiscard]] bool is_next_run_due(const JobRun& run);
  [[nodiscard]] bool has_another_node(const RunTask& task, const Placement& attempt) const;
  [[nodiscard]] bool waits_for_node(const Placement& lost);
  [[nodiscard]] std::string why_ended(const Placement& attempt);
  [[nodiscard]] bool may_finish(const JobRun& run, const Placement& attempt);
  void attempt(const JobRun& run, const Attempts& attempts);

  PlanDraft& draft_;
  PlacementHolds& holds_;
  Placer& placer_;
  const WorkloadRecord& record_ = draft_.workload();
  Placements finishing_;  // within reach again, and left to finish: see may_finish()
};

}  // namespace muster::failover
