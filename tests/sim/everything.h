// The mode `everything`: combines all kinds of workloads, an operator who uses every command, and
// unhealthy nodes.
//
// When the faults of the network and the masters are over, the operator stops too, and undoes
// nothing. Rollouts stay paused, nodes stay drained and the mass-failure brake stays engaged.
// Unhealthy nodes stay unhealthy, and more nodes may become unhealthy or die.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/rng.h"
#include "tests/sim/alerts/outage_checker.h"
#include "tests/sim/placement/availability_checker.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

class Everything {
 public:
  static constexpr Duration kLastFaultWithin = std::chrono::seconds(6);  // after calm()

  Everything(World& world, std::uint64_t seed);
  void calm();  // call after Faults::end()
  [[nodiscard]] bool is_satisfied() const { return checker_.is_satisfied(); }

 private:
  void tick();
  void operate();
  [[nodiscard]] WorkloadSpec random_spec(const std::string& name, const ClusterState& state);
  [[nodiscard]] CommandBody node_command();
  [[nodiscard]] CommandBody workload_command(const std::string& name, const ClusterState& state);
  void send_last_command();
  void make_node_sick();
  void kill();
  [[nodiscard]] const NodeName& any_node();
  [[nodiscard]] const NodeName& any_worker();

  World& world_;
  Rng rng_;
  std::set<NodeName> sick_;
  std::set<NodeName> full_;
  std::set<NodeName> without_programs_;
  bool has_wrong_clock_ = false;
  AvailabilityChecker checker_{world_, sick_};
  OutageChecker outages_{world_};  // only its rule for alerts is used
  std::uint64_t ticks_ = 0;
  std::uint64_t applied_ = 0;
  bool calm_ = false;
};

}  // namespace muster::sim
