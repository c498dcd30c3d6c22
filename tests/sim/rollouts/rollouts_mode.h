// The mode `rollouts`: applies good and bad revisions and a job, while coordinators die and clocks
// are changed.
//
// A workload's command selects how its processes behave: "good", "crashes" before it is healthy,
// "fits nowhere", "refused", or "refused on NODE". A second word makes each revision unique.
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "rollout_checker.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

class Releaser {
 public:
  Releaser(World& world, std::uint64_t seed);  // Pre: no agent runs yet
  void calm();  // stops making changes, except to apply a good revision

 private:
  void tick();
  void disturb(const WorkloadRecord& record);
  void write(CommandBody body);
  void apply(const std::string& behaviour);
  void kill_coordinator();
  void set_clocks();
  [[nodiscard]] const NodeName& any_worker();
  [[nodiscard]] bool once_in(std::uint64_t seconds);

  World& world_;
  Rng rng_;
  WorkloadSpec spec_;
  RolloutChecker checker_;
  bool on_ = true;
  bool loses_nodes_;
  bool sets_clocks_;
  // Clocks move in one direction per run. A jump from 2 hours ahead to 2 hours behind would count
  // as a correction of the clock, after which the scheduler repeats scheduled times.
  std::chrono::hours clocks_by_;
  std::vector<NodeName> clocks_set_;
  bool poisoned_ = false;  // every process that starts crashes
  std::uint64_t count_ = 0;
  std::tuple<std::uint64_t, Stage, InstanceId> seen_{};
  Instant applied_at_{};
};

}  // namespace muster::sim
