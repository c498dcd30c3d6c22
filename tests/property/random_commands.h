// Generates random commands of every kind for a small cluster, in an order in which they could
// reach the log.
//
// Test code; the same seed gives the same sequence. Names come from small pools, so commands
// interact: nodes, workloads, config sets and secrets are removed while others still refer to them.
// Each seed chooses its own mix of actions and of workload features (swarm testing: Groce and
// others, 2012).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/rng.h"

namespace muster::property {

class RandomCommands {
 public:
  explicit RandomCommands(std::uint64_t seed);

  // Returns the next command from an operator, an agent or membership. A client's command has
  // passed the validation that the coordinator performs before it proposes a command.
  [[nodiscard]] CommandBody next(const ClusterState& state, WallTime now);

 private:
  using Action = CommandBody (RandomCommands::*)();

  CommandBody join_node();
  CommandBody lose_node();
  CommandBody remove_node();
  CommandBody maintain_node();
  CommandBody put_workload();
  CommandBody apply_manifest();
  CommandBody change_workload();
  CommandBody steer_workload();
  CommandBody steer_rollout();
  CommandBody stop_workload();
  CommandBody report_progress();
  CommandBody report_trouble();
  CommandBody change_files();
  CommandBody change_identity();
  CommandBody change_alerts();
  CommandBody change_checks();
  CommandBody change_sessions();
  CommandBody change_registrations();
  CommandBody any_kind();

  [[nodiscard]] WorkloadSpec spec_named(const std::string& name);
  void add_kind(WorkloadSpec& spec);
  void add_placement_rules(WorkloadSpec& spec);
  void add_update_rules(WorkloadSpec& spec);
  void add_service_and_files(WorkloadSpec& spec);
  [[nodiscard]] bool wants(std::size_t feature);  // each seed disables about half of the features

  [[nodiscard]] std::uint32_t below(std::uint64_t n);
  [[nodiscard]] std::string node() { return "n" + std::to_string(below(nodes_)); }
  [[nodiscard]] std::string workload() { return "w" + std::to_string(below(workloads_)); }
  [[nodiscard]] std::string config_set() { return "c" + std::to_string(below(2)); }
  [[nodiscard]] std::string secret() { return "s" + std::to_string(below(2)); }
  [[nodiscard]] const Placement* placement();  // null if there is none

  Rng rng_;
  std::uint32_t nodes_;
  std::uint32_t workloads_;
  std::uint64_t features_;
  std::vector<Action> actions_;  // each action is repeated according to its weight
  // The arguments of the current call to next():
  const ClusterState* state_ = nullptr;
  WallTime now_{};
};

// Returns a command of the alternative of CommandBody whose index is `kind`. Every field is chosen
// from the same small pools that RandomCommands uses.
[[nodiscard]] CommandBody command_of_kind(std::size_t kind, const ClusterState& state, WallTime now,
                                          Rng& rng);

}  // namespace muster::property
