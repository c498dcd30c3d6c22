// All kinds of workload, an operator who uses every command, and sick nodes, all at once.
//
// When the faults of the network and the masters are over, the operator stops too, and leaves
// rollouts paused, nodes drained and brakes engaged. Nodes stay sick, and some more fall sick or
// die.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "availability_checker.h"
#include "base/rng.h"
#include "outage_checker.h"
#include "world.h"

namespace muster::sim {

class Everything {
 public:
  static constexpr Duration kLastFaultWithin = std::chrono::seconds(6);  // of calm()

  Everything(World& world, std::uint64_t seed);
  void calm();  // after Faults::end()
  [[nodiscard]] bool is_content() const { return checker_.is_content(); }

 private:
  void look();
  void operate();
  [[nodiscard]] WorkloadSpec drawn_spec(const std::string& name, const ClusterState& state);
  [[nodiscard]] CommandBody node_command();
  [[nodiscard]] CommandBody workload_command(const std::string& name, const ClusterState& state);
  void give_last_order();
  void sicken();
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
  OutageChecker outages_{world_};  // only its rule about alerts
  std::uint64_t looks_ = 0;
  std::uint64_t applied_ = 0;
  bool calm_ = false;
};

}  // namespace muster::sim
