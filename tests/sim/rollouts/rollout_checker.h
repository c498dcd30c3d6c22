// Checks that a rollout stays within its budget (maxSurge, maxUnavailable and canaries) and
// finishes, and that every scheduled time of a job starts one run or counts as missed.
//
// The checker examines the coordinator's state every few milliseconds. It judges the health of a
// new instance by the age of its process, not by that state. The workloads come from
// rollouts_mode.h.
#pragma once

#include <map>
#include <set>
#include <tuple>

#include "tests/sim/world/world.h"

namespace muster::sim {

class RolloutChecker {
 public:
  explicit RolloutChecker(World& world) : world_(world) {}

  void observe(const ClusterState& state, const NodeName& coordinator);
  void clocks_set(const NodeName& wrong);  // the node whose clock is wrong; empty if all agree
  // Call before the node loses power, because it may be back before the next observe().
  void loses_power(const NodeName& node);

 private:
  void check_healthy(const ClusterState& state, const WorkloadRecord& record);
  void check_placed(const ClusterState& state, const WorkloadRecord& record);
  void check_end(const ClusterState& state, const WorkloadRecord& record);
  void check_runs(const ClusterState& state, const NodeName& coordinator);
  [[nodiscard]] bool is_adopted(const WorkloadRecord& record, const Placement& placement) const;
  [[nodiscard]] const Process* process_of(const Placement& placement) const;
  [[nodiscard]] bool is_healthy(const WorkloadRecord& record, const Placement& placement) const;
  void report_violation(const char* rule, const std::string& text) {
    world_.report({world_.now(), rule, text, {}});
  }

  World& world_;
  std::uint64_t index_ = 0;
  std::uint64_t next_event_ = 0;
  std::set<InstanceId> healthy_;  // at the last observe()
  std::uint64_t revision_ = 0;
  InstanceId first_of_revision_ = 0;  // a lower bound for the revision's first instance
  std::set<InstanceId> unproven_;
  std::set<InstanceId> ever_healthy_;
  InstanceId next_instance_ = 0;
  std::tuple<std::uint64_t, std::uint64_t, Stage, Pause, std::size_t> progress_{};
  Instant progress_at_{};
  NodeName wrong_clock_;
  Instant clocks_set_at_{};
  std::uint64_t runs_ = 0;  // the highest run number seen
  WallTime accounted_{};    // every scheduled time up to this one has started a run or was missed
};

}  // namespace muster::sim
