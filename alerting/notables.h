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

  // With setbacks, an active member or a roll-out that is paused.
  [[nodiscard]] const CowMap<std::string, WorkloadRecord>& workloads() const { return notable_; }
  // That are not simply ready, or were restarted, moved or made active. None that is lost, unless
  // it had ended or was active. Valid until the next follow().
  [[nodiscard]] const std::map<InstanceId, const Placement*>& copies() const { return copies_; }
  // Whose last run has failed or was missed, or whose next is due by then.
  [[nodiscard]] std::set<std::string> jobs(WallTime due_by) const;

 private:
  void follow_copies(const ClusterState& state);

  CowMap<InstanceId, Placement> placements_;  // all, as they were; the next points into them
  std::map<InstanceId, const Placement*> copies_;
  CowMap<std::string, WorkloadRecord> workloads_;  // all, as they were
  CowMap<std::string, JobRecord> jobs_;            // likewise
  CowMap<std::string, WorkloadRecord> notable_;
  std::set<std::string> troubled_;
  std::set<std::pair<WallTime, std::string>> due_;
};

}  // namespace muster::alerting
