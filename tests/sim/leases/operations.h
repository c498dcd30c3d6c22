// The mode `operations`: runs operator commands against a leased workload in a critical situation.
//
// A run has two episodes. Each creates a situation, runs one command in it, ends the situation and
// waits until the cluster has converged. The seed's number selects the first pair of command and
// situation (operation_pairs.h), so consecutive seeds cover all pairs.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "holder_checker.h"
#include "operation_pairs.h"
#include "operator_commands.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

class Operations {
 public:
  // Pre: the world has three masters and at least three workers, and no agent runs yet.
  Operations(World& world, std::uint64_t seed);
  void run();  // stops early after a violation

  // The pairs whose command was run while the situation really existed.
  [[nodiscard]] const std::vector<std::string>& reached() const { return reached_; }
  [[nodiscard]] std::string description() const { return to_text(pair_); }

 private:
  [[nodiscard]] WorkloadSpec random_spec();
  void tick();
  [[nodiscard]] std::optional<bool> run_hook(const NodeName& node, const agent::RunHook& hook);
  [[nodiscard]] bool has_no_violation() const;
  [[nodiscard]] bool settle();
  [[nodiscard]] bool play_episode();  // false after a violation
  [[nodiscard]] bool change_after_snapshot();
  [[nodiscard]] bool find_roles();
  [[nodiscard]] bool create_situation();  // false if the situation did not arise
  [[nodiscard]] bool is_holder_wanted() const;
  [[nodiscard]] bool is_holder_acting() const;
  void give_command();
  void add_fault();
  void heal();

  World& world_;
  Rng rng_;
  OperationPair pair_;
  WorkloadSpec spec_;
  OperatorCommands operator_;
  HolderChecker checker_;
  ReleaseChecker releases_;
  bool lossy_ = false;
  bool is_rolled_back_ = false;   // at the start of the episode
  bool hooks_fail_ = false;       // during an episode, in half of the runs
  std::optional<Holder> holder_;  // This and the next two are set at the start of an episode.
  std::set<NodeName> members_;
  NodeName standby_;
  std::vector<std::string> reached_;
};

}  // namespace muster::sim
