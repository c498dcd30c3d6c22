// The operator in the mode `operations`. It runs one command, and later undoes whatever would keep
// the cluster from converging.
#pragma once

#include <optional>
#include <set>

#include "operation_pairs.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

class OperatorCommands {
 public:
  OperatorCommands(World& world, WorkloadSpec spec, std::uint64_t seed)
      : world_(world), spec_(std::move(spec)), rng_(seed) {}

  void write(CommandBody body);  // through the coordinator, or any agent if there is none
  void save_snapshot();          // Pre: there is a coordinator
  // `node` is empty for Target::Cluster. Virtual time may pass during the call.
  void carry_out(Operation operation, const NodeName& node);
  // Starts the agents that are not retired, and undoes earlier commands. Safe to call repeatedly.
  void clean_up();
  [[nodiscard]] bool has_all_masters() const { return retired_.empty(); }

 private:
  [[nodiscard]] NodeName entry();
  void forget(const NodeName& node);
  void refound_cluster(bool from_snapshot);

  World& world_;
  WorkloadSpec spec_;
  Rng rng_;
  std::optional<ClusterState> snapshot_;
  std::set<NodeName> retired_;  // former masters, which stay off
  NodeName removed_master_;
};

}  // namespace muster::sim
