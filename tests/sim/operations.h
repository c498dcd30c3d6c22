// The mode `operations`: operators' commands meet a leased workload in a critical situation.
//
// A run has two episodes. Each brings a situation about, gives one command in it, ends the
// situation and waits until the cluster is whole. The seed's number selects the first pair, so
// consecutive seeds go through all of them.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "holder_checker.h"
#include "operation_pairs.h"
#include "operator_commands.h"
#include "world.h"

namespace muster::sim {

class Operations {
 public:
  // Pre: the world has three masters and three workers or more, and no agent runs yet.
  Operations(World& world, std::uint64_t seed);
  void run();  // ends early after a violation

  // The pairs whose command was given while the world showed the situation.
  [[nodiscard]] const std::vector<std::string>& reached() const { return reached_; }
  [[nodiscard]] std::string doing() const { return to_text(pair_); }

 private:
  [[nodiscard]] WorkloadSpec draw_spec();
  void look();
  [[nodiscard]] bool is_well() const;
  [[nodiscard]] bool settle();
  [[nodiscard]] bool play_episode();  // false: a rule was broken
  [[nodiscard]] bool make_history();
  [[nodiscard]] bool find_roles();
  [[nodiscard]] bool bring_about();  // false: the situation did not arise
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
  bool lossy_ = false;
  std::optional<Holder> holder_;  // at the start of the episode, as are the next two
  std::set<NodeName> members_;
  NodeName standby_;
  std::vector<std::string> reached_;
};

}  // namespace muster::sim
