// The mode `healing`: tests that workloads are served while one node, the sick node, has a fault
// that no node condition describes and instances are placed on it.
//
// All settings are the defaults, except that single instances have `restart.elsewhere: true` in
// half of the runs. The seed's number selects the fault: either the answers to one kind of effect
// (world/answers.h) come late or never, or programs crash or stay unready on that node only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/world/world.h"

namespace muster::sim {

class Healing {
 public:
  static constexpr Duration kServedWithin = std::chrono::seconds(60);

  // Pre: the world has three masters and at least four workers, and no agent runs yet.
  Healing(World& world, std::uint64_t seed);
  void run();  // stops early after a violation
  [[nodiscard]] const std::string& description() const { return description_; }

 private:
  [[nodiscard]] bool is_served(const ClusterState& state, const WorkloadSpec& spec) const;
  [[nodiscard]] bool is_stuck_with_alert(const ClusterState& state, const WorkloadSpec& spec) const;
  [[nodiscard]] bool await_converged(const char* rule, Duration limit);
  // Runs for `time`, and then until all workloads are served. Returns false after a violation.
  [[nodiscard]] bool watch(Duration time);
  void make_node_sick();
  void disturb();
  void cure();

  World& world_;
  const std::uint64_t seed_;
  Rng rng_;
  std::vector<WorkloadSpec> specs_;
  NodeName sick_;
  NodeName other_;  // a worker whose instances are moved
  bool crashes_ = false;
  bool stays_unready_ = false;
  std::map<std::string, Instant> served_at_;  // when each workload was last served
  std::string description_;
};

}  // namespace muster::sim
