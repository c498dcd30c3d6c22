// Who applies revisions, good and bad, and a job, while coordinators die and clocks are set?
//
// A workload's command says what its processes do: "good", "crashes" before it is healthy,
// "fits nowhere", "refused", or "refused on NODE"; and then something to tell it apart.
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "rollout_checker.h"
#include "world.h"

namespace muster::sim {

class Releaser {
 public:
  Releaser(World& world, std::uint64_t seed);  // before the agents start
  void calm();                                 // nothing new from now on, but a good revision

 private:
  void look();
  void disturb(const WorkloadRecord& record);
  void write(CommandBody body);
  void apply(const std::string& nature);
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
  std::chrono::hours clocks_by_;  // one way only: 4 hours back would be a correction
  std::vector<NodeName> clocks_set_;
  bool poisoned_ = false;  // whatever starts, crashes
  std::uint64_t count_ = 0;
  std::tuple<std::uint64_t, Stage, InstanceId> seen_{};
  Instant applied_at_{};
};

}  // namespace muster::sim
