// Which nodes repeat the readiness probes of which instances.
//
// A core; the coordinator has one for a term. It follows the state at the cost of what has changed.
// All instances of a node have the same observers: the next nodes on a ring of hashed names.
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

inline constexpr std::size_t kObservers = 3;
inline constexpr std::size_t kObserversMin = 2;  // one alone cannot tell whose link is broken

// Nothing: other nodes do not probe it there.
[[nodiscard]] std::optional<ReachTarget> reach_target(const ClusterState& state, ReachId id);

class ReachTargets {
 public:
  struct News {
    std::vector<std::pair<NodeName, ReachOrders>> orders;  // with the observer of each
    std::set<std::string> workloads;                       // whose instances have changed
  };
  [[nodiscard]] News follow(const ClusterState& state);
  void on_registered(const NodeName& node) { registered_.insert(node); }  // it has no orders now
  [[nodiscard]] bool has_more() const { return !changed_nodes_.empty() || !registered_.empty(); }

  [[nodiscard]] const std::vector<NodeName>& observers_of(const NodeName& node) const;

 private:
  struct Observed {
    std::vector<NodeName> observers;
    std::vector<ReachTarget> targets;
  };
  void note_changes(const ClusterState& state, News& news);
  [[nodiscard]] std::vector<NodeName> choose_observers(const NodeName& node) const;
  void update(const ClusterState& state, const NodeName& node, News& news);

  ClusterState state_;  // its nodes, workloads and placements, as they were
  std::set<std::pair<std::uint64_t, NodeName>> ring_;
  std::map<NodeName, Observed> observed_;  // the nodes that have targets
  std::set<NodeName> changed_nodes_;
  std::set<NodeName> registered_;
};

}  // namespace muster::failover
