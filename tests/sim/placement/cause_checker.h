// Checks the recorded cause of each stop, and that `data: local` holds.
//
// The cause must have happened, and the checker's own copy of the policy table must let it end the
// instance. The checker reads only the masters' committed states.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/policy/policy.h"

namespace muster::sim {

// The policy table as the manual promises it, written independently of base/policy/policy.cpp.
[[nodiscard]] Action promised_action(WorkloadClass workload_class, Cause cause);

class CauseChecker {
 public:
  // Adds the violations among the changes since the last state. Pre: `state` is newer than that.
  void on_state(const ClusterState& state, std::vector<std::string>& wrong);

 private:
  using Slot = std::pair<std::string, std::uint32_t>;  // a workload and an instance index

  [[nodiscard]] std::string judge_stop(const Placement& stopped) const;
  [[nodiscard]] std::string judge_start(const ClusterState& state, const Placement& placed) const;
  void note_home(const ClusterState& state, const Placement& placement);

  // The last states, oldest first. Other commands may be committed between a decision and its stop.
  std::deque<ClusterState> states_{ClusterState{}};
  std::map<Slot, NodeName> homes_;
  std::set<InstanceId> local_;  // placed while their workload had local data
};

}  // namespace muster::sim
