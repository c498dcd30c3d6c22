// Which workloads and jobs may the built-in rules find something about?
//
// Core. The rules run after every change and once a second, and most of ten thousand workloads are
// of no interest to them. This goes from one state to the next at the cost of what has changed.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "base/cluster_state.h"

namespace muster::alerting {

class Notables {
 public:
  void follow(const ClusterState& state);

  // With setbacks, an active member or a roll-out that is paused.
  [[nodiscard]] const CowMap<std::string, WorkloadRecord>& workloads() const { return notable_; }
  // Whose last run has failed or was missed, or whose next is due by then.
  [[nodiscard]] std::set<std::string> jobs(WallTime due_by) const;

 private:
  CowMap<std::string, WorkloadRecord> workloads_;  // all, as they were
  CowMap<std::string, JobRecord> jobs_;            // likewise
  CowMap<std::string, WorkloadRecord> notable_;
  std::set<std::string> troubled_;
  std::set<std::pair<WallTime, std::string>> due_;
};

}  // namespace muster::alerting
