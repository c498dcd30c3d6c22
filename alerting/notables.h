// Which workloads, copies and jobs may the built-in rules find something about?
//
// Core. The rules run after every change and once a second, and most of ten thousand workloads are
// of no interest to them. This goes from one state to the next at the cost of what has changed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::alerting {

class Notables {
 public:
  void follow(const ClusterState& state);

  // With setbacks, an active member or a roll-out that is paused. Valid until the next follow().
  [[nodiscard]] const std::map<std::string, const WorkloadRecord*>& workloads() const {
    return notable_;
  }
  // The failovers that nobody has acknowledged, by workload; oldest first.
  [[nodiscard]] const std::map<std::string, std::vector<Setback>>& failovers() const {
    return failovers_;
  }
  // That are not simply ready, or were restarted, moved or made active. None that is lost, unless
  // it had ended or was active. Valid until the next follow().
  [[nodiscard]] const std::map<InstanceId, const Placement*>& copies() const { return copies_; }
  // The workloads for which the masters have recorded this built-in alert, and not its end.
  [[nodiscard]] std::set<std::string> firing(const std::string& alert) const;
  // Whose last run has failed or was missed, or whose next is due by then.
  [[nodiscard]] std::set<std::string> jobs(WallTime due_by) const;

 private:
  void follow_alerts(const ClusterState& state);
  void follow_copies(const ClusterState& state);
  void follow_workloads(const ClusterState& state);

  CowMap<InstanceId, Placement> placements_;  // all, as they were; the next points into them
  std::map<InstanceId, const Placement*> copies_;
  CowMap<std::string, WorkloadRecord> workloads_;  // likewise
  std::map<std::string, const WorkloadRecord*> notable_;
  std::map<std::string, std::vector<Setback>> failovers_;
  CowMap<std::string, AlertRecord> alerts_;                    // likewise
  std::multiset<std::pair<std::string, std::string>> firing_;  // name, workload
  CowMap<std::string, JobRecord> jobs_;                        // all, as they were
  std::set<std::string> troubled_;
  std::set<std::pair<WallTime, std::string>> due_;
};

}  // namespace muster::alerting
