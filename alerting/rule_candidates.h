// Tracks the workloads, instances and jobs for which a built-in rule might fire.
//
// Core. The rules run after every change and once a second, but most of ten thousand workloads are
// irrelevant to them. This index is updated incrementally, so the cost depends only on what has
// changed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::alerting {

class RuleCandidates {
 public:
  void follow(const ClusterState& state);

  // Workloads that have a Setback, a spec with an active instance, or a paused rollout. Valid until
  // the next follow().
  [[nodiscard]] const std::map<std::string, const WorkloadRecord*>& workloads() const {
    return candidate_workloads_;
  }
  // The unacknowledged failovers, by workload, oldest first.
  [[nodiscard]] const std::map<std::string, std::vector<Setback>>& failovers() const {
    return failovers_;
  }
  // Instances that are not ready, have an address conflict, or were restarted, moved or made
  // active. A lost instance is included only if it had finished or was active. Valid until the next
  // follow().
  [[nodiscard]] const std::map<InstanceId, const Placement*>& instances() const {
    return instances_;
  }
  // The workloads for which the masters have recorded this built-in alert as firing.
  [[nodiscard]] std::set<std::string> firing(const std::string& alert) const;
  // Jobs whose last run failed or was missed, or whose next run is due by `due_by`.
  [[nodiscard]] std::set<std::string> jobs(WallTime due_by) const;

 private:
  void follow_alerts(const ClusterState& state);
  void follow_instances(const ClusterState& state);
  void follow_workloads(const ClusterState& state);

  CowMap<InstanceId, Placement> placements_;  // the previous state; instances_ points into it
  std::map<InstanceId, const Placement*> instances_;
  // The previous state; candidate_workloads_ points into it.
  CowMap<std::string, WorkloadRecord> workloads_;
  std::map<std::string, const WorkloadRecord*> candidate_workloads_;
  std::map<std::string, std::vector<Setback>> failovers_;
  CowMap<std::string, AlertRecord> alerts_;                    // the previous state
  std::multiset<std::pair<std::string, std::string>> firing_;  // alert name, workload
  CowMap<std::string, JobRecord> jobs_;                        // the previous state
  std::set<std::string> troubled_;
  std::set<std::pair<WallTime, std::string>> due_;
};

}  // namespace muster::alerting
