// What does each node hold, and which one takes the next copy?
//
// Core; the rules are those of failover/placement.h. An index of one state for whoever chooses many
// times. Nodes are kept in the order of their load, so a choice looks at few of them unless
// constraints or ports rule out most. It points into the state: nodes must stay as they are, and a
// placement is remove()d before it changes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/cluster_state.h"
#include "failover/by_name.h"
#include "failover/copies_by.h"

namespace muster::failover {

struct Rejection {
  NodeName node;
  std::string reason;
  bool operator==(const Rejection&) const = default;
};

// What counts for one copy beside its spec.
struct Errand {
  // It goes back to one of these only when no other node can take it, and then to the rarest.
  std::vector<NodeName> given_up_on{};
  NodeName gone{};  // is taken for a node that has failed
  NodeName last{};  // where the copy before it was: of nodes that only their load tells apart, this
  bool with_grounds = false;
};

struct Choice {
  NodeName node;                       // empty: no node can take it
  std::string reason;                  // why this one
  std::vector<std::string> grounds{};  // why not the others: kOthersTold of them, and their number
};
inline constexpr std::size_t kOthersTold = 8;

// What has to end on a node before a copy fits there.
struct Eviction {
  NodeName node;
  Placements victims;  // empty: only what is ending already
};

class Occupancy {
 public:
  explicit Occupancy(const ClusterState& state);
  Occupancy(const Occupancy&) = delete;
  Occupancy& operator=(const Occupancy&) = delete;

  void add(const Placement& copy);
  void remove(const Placement& copy);
  // Keeps room for a copy that is to come: nothing else is placed in it.
  void promise(const WorkloadSpec& spec, const NodeName& node);
  // It gets a copy only when no other node can take that.
  void distrust(const NodeName& node) { loads_[node].flaps = true; }

  [[nodiscard]] const Placements& copies_of(const std::string& workload) const;
  // The workloads that have one, by name.
  [[nodiscard]] const std::map<std::string_view, std::uint32_t>& priorities() const {
    return priorities_;
  }

  // Why a node of the state cannot take one more copy; nothing: it can. And that of all nodes.
  [[nodiscard]] std::optional<std::string> why_not(const NodeRecord& node,
                                                   const WorkloadSpec& spec) const;
  [[nodiscard]] std::vector<Rejection> rejections(const WorkloadSpec& spec) const;

  // occupancy_choice.cpp
  // Where the next copy goes.
  [[nodiscard]] Choice choose_for(const WorkloadSpec& spec, const Errand& errand) const;
  [[nodiscard]] Choice choose(const WorkloadSpec& spec,
                              const std::vector<NodeName>& given_up_on = {},
                              std::string_view gone = {}) const {
    return choose_for(spec, {given_up_on, NodeName(gone)});
  }
  // Whether the next copy would rather go to `one` than to `other`, but for their names.
  [[nodiscard]] bool is_better(const WorkloadSpec& spec, const NodeName& one,
                               const NodeName& other) const;

  // occupancy_eviction.cpp
  // Where copies of a lower priority can make room: the lowest ones, then the fewest. Nothing:
  // nowhere. `only`: no other node is looked at; empty: all are.
  [[nodiscard]] std::optional<Eviction> eviction_for(const WorkloadSpec& spec,
                                                     std::string_view only = {}) const;

 private:
  class Choosing;
  struct Load {  // 64 bits for both: a sum of what outsiders wrote must not wrap
    const NodeRecord* node = nullptr;
    std::uint64_t cpu_millis = 0;
    std::uint64_t memory_bytes = 0;
    Placements copies{};
    bool open = false;  // it takes copies at all
    bool flaps = false;
  };
  // Thousandths reserved of what is scarcer, copies, name.
  using Rank = std::tuple<std::uint64_t, std::size_t, std::string_view>;
  // The first thing that keeps a copy off a node, without words.
  struct Obstacle {
    enum class Kind { None, Unit, Port, Member, Neighbour, Cpu, Memory };
    Kind kind = Kind::None;
    const Placement* copy = nullptr;  // but with None, Cpu and Memory
  };

  [[nodiscard]] static Rank rank_of(const Load& load);
  [[nodiscard]] Load* load_with(const Placement& copy);  // null: it holds nothing
  static void hold(Load& load, const Placement& copy);
  static void release(Load& load, const Placement& copy);
  void offer(const Load& load);
  [[nodiscard]] const Placement* bad_neighbour(const Load& load, const WorkloadSpec& spec) const;
  [[nodiscard]] Obstacle obstacle(const Load& load, const WorkloadSpec& spec) const;
  [[nodiscard]] bool has_room(const Load& load, const WorkloadSpec& spec) const {
    return obstacle(load, spec).kind == Obstacle::Kind::None;
  }
  [[nodiscard]] std::optional<std::string> why_no_room(const Load& load,
                                                       const WorkloadSpec& spec) const;
  [[nodiscard]] std::uint32_t priority_of(const Placement& copy) const;
  [[nodiscard]] std::optional<Placements> victims_on(const Load& load,
                                                     const WorkloadSpec& spec) const;

  const ClusterState& state_;
  ByName<Placements> by_workload_;
  ByName<Load> loads_;
  const Placements none_{};
  std::map<Rank, const Load*> open_;  // nodes that take copies at all
  std::vector<const Load*> closed_;   // the others
  std::set<std::string_view> zones_;  // of the open ones
  std::deque<Placement> promised_;
  // Of the few workloads that have them:
  std::map<std::string_view, std::uint32_t> priorities_;
  std::map<std::string_view, std::set<std::string_view>> apart_;  // anti-affinity, both ways
  std::set<std::string_view> unmanaged_;
};

}  // namespace muster::failover
