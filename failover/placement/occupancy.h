// What does each node hold, and which one takes the next instance?
//
// Core; the rules are those of failover/placement.h. An index of a state for whoever chooses many
// times; it goes from one state to the next at the cost of what has changed. Nodes are kept in the
// order of their load, in all and by zone, so a choice looks at few of them unless constraints or
// ports rule out most.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/model/brakes.h"
#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "failover/placement/by_name.h"
#include "failover/placement/supposed_instances.h"

namespace muster::failover {

struct Rejection {
  NodeName node;
  std::string reason;
  bool operator==(const Rejection&) const = default;
};

// What counts for one instance beside its spec.
struct PlacementRequest {
  // It goes back to one of these only when no other node can take it, and then to the rarest.
  std::vector<NodeName> given_up_on{};
  NodeName gone{};  // is taken for a node that has failed
  NodeName
      last{};  // where the instance before it was: of nodes that only their load tells apart, this
  bool with_grounds = false;
  std::uint64_t revision = 0;  // whose instances are spread first; 0: the newest
  bool after_loss = false;     // it replaces one whose node has failed: see distrust_silent()
  std::vector<NodeName> excluded{};
  bool forgets_no_failure = false;  // a StartFailure counts however old it is
  // Nodes that have the data of an index which is wanted now (true), or only of others (false).
  std::map<NodeName, bool> homes{};
  bool only_at_home = false;  // no other node is taken
};

struct Choice {
  NodeName node;                       // empty: no node can take it
  std::string reason;                  // why this one
  std::vector<std::string> grounds{};  // why not the others: kOthersTold of them, and their number
  bool last_resort = false;            // it could not be started there, or its interface is down
};
inline constexpr std::size_t kOthersTold = 8;

// What has to end on a node before an instance fits there.
struct Eviction {
  NodeName node;
  Placements victims;  // empty: only what is ending already
};

struct Move {
  const Placement* copy = nullptr;
  NodeName to;
  std::string reason;
};

class Occupancy {
 public:
  Occupancy() = default;
  explicit Occupancy(const ClusterState& state) { follow(state); }
  Occupancy(const Occupancy&) = delete;
  Occupancy& operator=(const Occupancy&) = delete;

  // It is the index of `state` from now on, and nothing else.
  void follow(const ClusterState& state);

  // These hold until the next follow().
  // In the place of the instance with its number, if there is one. That stays where it is in
  // memory.
  void suppose(Placement copy);
  void suppose_gone(const Placement& copy);
  // Keeps room for an instance that is to come: nothing else is placed in it.
  void promise(const WorkloadSpec& spec, const NodeName& node);
  // A node that is_avoided() `at` that time gets an instance only when no other can take that.
  void distrust_flapping(const Brakes& brakes, WallTime at);
  // So do these, of instances that come after a loss: they may have gone with that node.
  void distrust_silent(const std::set<NodeName>& nodes);

  // Of the commands that all masters read: it says how many placements the state may have.
  void set_version(std::uint32_t version) { version_ = version; }

  // What `look` returns while these instances are not there.
  template <class Look>
  [[nodiscard]] auto without(const Placements& copies, const Look& look) {
    for (const Placement* copy : copies) remove(*copy);
    auto seen = look();
    for (const Placement* copy : copies) add(*copy);
    return seen;
  }

  // Both until the next change. Of a node: those that hold something there.
  [[nodiscard]] const Placements& copies_of(const std::string& workload) const {
    return by_workload_.of(workload);
  }
  [[nodiscard]] const Placements& copies_on(const NodeName& node) const {
    return loads_.at(node).copies;
  }
  [[nodiscard]] const NodeRecord* node(const NodeName& name) const {  // null: it is not on record
    const Load* load = loads_.find(name);
    return load == nullptr ? nullptr : load->node;
  }
  // The nodes that take no instances at all, by name. All others are alive and as usual.
  [[nodiscard]] std::vector<const NodeRecord*> closed() const;

  // Why a node of the state cannot take one more instance; nothing: it can. And that of all nodes.
  [[nodiscard]] std::optional<std::string> why_not(const NodeRecord& node,
                                                   const WorkloadSpec& spec) const;
  [[nodiscard]] bool has_room_on(const NodeName& node, const WorkloadSpec& spec) const {
    return has_room(loads_.at(node), spec);
  }
  [[nodiscard]] std::vector<Rejection> rejections(const WorkloadSpec& spec,
                                                  std::size_t most = SIZE_MAX) const;
  // For `port: auto`: one that no instance there has. Each `turn` begins to look at another, so
  // that the port of an instance that has just ended is not given out again at once.
  [[nodiscard]] std::uint16_t free_port(const NodeName& node, std::uint64_t turn,
                                        const NamedPorts& taken = {}) const;

  // occupancy_choice.cpp
  // Where the next instance goes.
  [[nodiscard]] Choice choose_for(const WorkloadSpec& spec, const PlacementRequest& request) const;
  [[nodiscard]] Choice choose(const WorkloadSpec& spec,
                              const std::vector<NodeName>& given_up_on = {},
                              std::string_view gone = {}) const {
    return choose_for(spec, {given_up_on, NodeName(gone)});
  }
  // How many nodes all choices since follow() have looked at.
  [[nodiscard]] std::size_t considered() const { return considered_; }
  // Whether the next instance would rather go to `one` than to `other`, but for their names.
  [[nodiscard]] bool is_better(const WorkloadSpec& spec, const NodeName& one,
                               const NodeName& other) const;

  // occupancy_eviction.cpp
  // Where instances of a lower priority can make room: the lowest ones, then the fewest. Nothing:
  // nowhere. `only`: no other node is looked at; empty: all are. Nothing is ended where it is known
  // that the instance cannot run.
  [[nodiscard]] std::optional<Eviction> eviction_for(
      const WorkloadSpec& spec, std::string_view only = {},
      const std::vector<NodeName>& excluded = {}) const;

  // occupancy_balance.cpp
  // Of the fullest node that has one, the move that helps most; nothing: none helps. One does when
  // both nodes have a lower share reserved after it than the fuller had before, so there is an end;
  // an instance that reserves nothing, when they differ less in their numbers of instances. None
  // makes a workload's spread or affinity worse, or moves an instance that has a lease or data on
  // its node.
  [[nodiscard]] std::optional<Move> best_move() const;

 private:
  class Choosing;
  class Balancing;
  struct Load;
  // Thousandths reserved of what is scarcer, instances, name.
  using Rank = std::tuple<std::uint64_t, std::size_t, std::string>;
  using Ranking = std::map<Rank, const Load*>;
  struct ByRank {
    bool operator()(const Load* one, const Load* other) const;
  };
  struct Zone {
    std::set<const Load*, ByRank> open;
    // As Load::unmet: each of its nodes was found not to meet one of these. 0: that is not known.
    mutable std::uint64_t unmet = 0;
  };
  struct Count {                // instances of one workload
    std::uint32_t present = 0;  // of the wanted revision: those that a rollout leaves
    std::uint32_t all = 0;
  };
  // Where the instances of the workload are that was last chosen for. A workload gets many
  // instances in a row, so this follows them.
  struct Spread {
    std::string workload;        // empty: none
    std::uint64_t revision = 0;  // 0: all are wanted
    std::uint64_t stamp = 0;
    std::map<std::string_view, Count> zones;
  };
  struct Load {  // 64 bits for both: a sum of what outsiders wrote must not wrap
    const NodeRecord* node = nullptr;  // null: it is not on record, and instances name it
    std::uint64_t cpu_millis = 0;
    std::uint64_t memory_bytes = 0;
    Placements copies{};
    std::uint64_t assignment_bytes = 0;  // of its instances, with a spec for each
    InstanceId highest = 0;  // no instance here has had a higher number: a new one need read none
    bool open = false;       // it takes instances at all
    mutable bool silent = false;
    std::vector<std::uint16_t> ports{};  // of its instances, which a choice then need not read
    mutable std::uint64_t unmet = 0;  // bits: those of constraints_ that it was found not to meet
    Ranking::iterator place{};        // while it is open
    Zone* zone = nullptr;             // likewise
    mutable std::uint64_t spread_stamp = 0;  // `spread` counts if this is Spread::stamp
    mutable Count spread{};
  };
  // The first thing that keeps an instance off a node, without words.
  struct Obstacle {
    enum class Kind {
      None,
      Unit,
      Port,
      AutoPorts,
      Member,
      Neighbour,
      Cpu,
      Memory,
      Instances,
      Assignments,
      Cluster
    };
    Kind kind = Kind::None;
    const Placement* copy = nullptr;  // with Unit, Port, Member and Neighbour
    std::uint16_t port = 0;           // with Port
  };

  [[nodiscard]] static std::uint64_t reserved(const Load& load);  // as in Rank
  [[nodiscard]] static bool fulfils(const Load& load, const Constraint& wish);
  [[nodiscard]] static std::ptrdiff_t unmet_wishes(const Load& load, const WorkloadSpec& spec);
  [[nodiscard]] std::size_t placement_count() const { return state_.placements.size() + added_; }
  [[nodiscard]] bool flaps(const Load& load) const;
  void take_back();  // what was supposed
  void follow_node(const NodeName& name, const NodeRecord* record);
  void note_rules(const WorkloadRecord& record, bool holds);
  void follow_spread(const std::string& workload, std::uint64_t revision) const;
  void count_in_spread(const Placement& copy, bool there) const;
  void add(const Placement& copy);
  void remove(const Placement& copy);
  template <class Change>
  void change_load(const NodeName& node, const Change& change);
  static void hold(Load& load, const Placement& copy);
  static void release(Load& load, const Placement& copy);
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

  ClusterState state_;  // its nodes, workloads and placements, into which all below points
  SupposedInstances by_workload_;
  ByName<Load> loads_;
  Ranking open_;                                    // nodes that take instances at all
  std::map<std::string_view, const Load*> closed_;  // the others
  std::map<std::string, Zone> zones_;               // that have open ones
  mutable Spread spread_;
  // Of the few workloads that have them:
  std::map<std::string, std::uint32_t> priorities_;
  std::map<std::string, std::multiset<std::string>> apart_;  // anti-affinity, both ways
  std::set<std::string> unmanaged_;
  std::map<std::string, const WorkloadRecord*> with_start_failures_;
  std::uint32_t version_ = kStateVersion;
  // The first 64 that a choice has asked for. Nodes that they rule out stay the emptiest, so each
  // choice would read their labels again.
  mutable std::vector<Constraint> constraints_;
  // Since follow():
  std::deque<Placement> supposed_;
  mutable std::size_t considered_ = 0;
  std::size_t added_ = 0;         // of those, the new placements
  InstanceId next_instance_ = 0;  // after them
  std::vector<std::pair<const Placement*, const Placement*>> swapped_;  // was, is; null: none
  std::deque<Placement> promised_;
  std::optional<Brakes> brakes_;  // by which nodes are distrusted
  std::vector<const Load*> silent_;
  std::map<std::string_view, std::size_t> silent_in_;  // how many of them each zone has
  WallTime at_{};
};

}  // namespace muster::failover
