// What does each node hold, and which one takes the next copy?
//
// Core; the rules are those of failover/placement.h. An index of one state for whoever chooses many
// times. Nodes are kept in the order of their load, so a choice looks at few of them unless
// constraints or ports rule out most. It points into the state: nodes must stay as they are, and a
// placement is remove()d before it changes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/cluster_state.h"
#include "failover/copies_by.h"

namespace muster::failover {

struct Rejection {
  NodeName node;
  std::string reason;
  bool operator==(const Rejection&) const = default;
};

struct Choice {
  NodeName node;       // empty: no node can take it
  std::string reason;  // why this one
};

class Occupancy {
 public:
  explicit Occupancy(const ClusterState& state);
  Occupancy(const Occupancy&) = delete;
  Occupancy& operator=(const Occupancy&) = delete;

  void add(const Placement& copy);
  void remove(const Placement& copy);

  [[nodiscard]] const Placements& copies_of(const std::string& workload) const {
    return by_workload_.of(workload);
  }

  // Why a node of the state cannot take one more copy; nothing: it can. And that of all nodes.
  [[nodiscard]] std::optional<std::string> why_not(const NodeRecord& node,
                                                   const WorkloadSpec& spec) const;
  [[nodiscard]] std::vector<Rejection> rejections(const WorkloadSpec& spec) const;

  // Where the next copy goes. One that was given up somewhere goes back there only when no other
  // node can take it, and then to where that happened the least. `gone` is taken for a node that
  // has failed.
  [[nodiscard]] Choice choose(const WorkloadSpec& spec,
                              const std::vector<NodeName>& given_up_on = {},
                              std::string_view gone = {}) const;

 private:
  struct Load {  // 64 bits for both: a sum of what outsiders wrote must not wrap
    const NodeRecord* node = nullptr;
    std::uint64_t cpu_millis = 0;
    std::uint64_t memory_bytes = 0;
    Placements copies{};
  };
  // Thousandths reserved of what is scarcer, copies, name.
  using Rank = std::tuple<std::uint64_t, std::size_t, std::string_view>;

  [[nodiscard]] static Rank rank_of(const Load& load);
  [[nodiscard]] Load* load_with(const Placement& copy);  // null: it holds nothing
  static void hold(Load& load, const Placement& copy);
  void offer(const Load& load);
  [[nodiscard]] std::optional<std::string> why_no_room(const Load& load,
                                                       const WorkloadSpec& spec) const;

  const ClusterState& state_;
  CopiesBy by_workload_;
  std::map<std::string_view, Load> loads_;
  std::map<Rank, const Load*> open_;  // nodes that take copies at all
  std::set<std::string_view> zones_;  // of those
};

}  // namespace muster::failover
