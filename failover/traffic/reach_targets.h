// Chooses the observers: the nodes that repeat an instance's readiness probe over the network.
//
// Core; the coordinator has one for each term. Each update costs only as much as has changed. All
// instances of a node have the same observers: the next nodes on a ring of hashed names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Returns nullopt if other nodes do not probe this target.
[[nodiscard]] std::optional<ReachTarget> reach_target(const ClusterState& state, ReachId id);

class ReachTargets {
 public:
  struct Changes {
    std::vector<std::pair<NodeName, ReachOrders>> orders;  // each with its observer
    std::set<std::string> workloads;                       // whose instances have changed
  };
  [[nodiscard]] Changes follow(const ClusterState& state);
  // A node that has just registered has no orders, so they are sent again.
  void on_registered(const NodeName& node) { registered_.insert(node); }
  [[nodiscard]] bool has_more() const { return !changed_nodes_.empty() || !registered_.empty(); }

  [[nodiscard]] const std::vector<NodeName>& observers_of(const NodeName& node) const;

 private:
  struct Observed {
    std::vector<NodeName> observers;
    std::vector<ReachTarget> targets;
  };
  void note_changes(const ClusterState& state, Changes& changes);
  [[nodiscard]] std::vector<NodeName> choose_observers(const NodeName& node) const;
  void update(const ClusterState& state, const NodeName& node, Changes& changes);

  ClusterState state_;  // only the nodes, workloads and placements of the previous state
  std::set<std::pair<std::uint64_t, NodeName>> ring_;
  std::map<NodeName, Observed> observed_;  // the nodes that have targets
  std::set<NodeName> changed_nodes_;
  std::set<NodeName> registered_;
};

}  // namespace muster::failover
