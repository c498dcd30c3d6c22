// Tracks what each node runs, and chooses the node for the next instance.
//
// Core; failover/placement.h has the rules. This is an index of a state for callers that choose
// many times. The cost of an update is proportional to the changes. Nodes are sorted by load,
// overall and in each zone, so a choice examines few nodes unless constraints or ports rule out
// most. A node is "open" if it accepts new instances, and "closed" otherwise.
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

// The inputs for placing one instance, apart from its spec.
struct PlacementRequest {
  // Nodes on which the instance was given up. They are the last choice, and among them the least
  // often listed node is preferred.
  std::vector<NodeName> given_up_on{};
  NodeName gone{};  // treat this node as failed
  NodeName last{};  // the node of an exclusive instance's predecessor
  bool with_grounds = false;
  std::uint64_t revision = 0;  // the revision whose instances are spread first; 0: the newest
  bool after_loss = false;     // replaces an instance of a failed node: see distrust_silent()
  std::vector<NodeName> excluded{};
  bool forgets_no_failure = false;  // a StartFailure counts regardless of its age
  // Nodes that have data of the workload: true if the data belongs to an instance index that is
  // needed now, false if only to other indexes.
  std::map<NodeName, bool> homes{};
  bool only_at_home = false;    // choose only a node that has the needed data
  bool is_one_of_many = false;  // Choice::grounds names only the next best node
};

struct Choice {
  NodeName node;       // empty if no node can take the instance
  std::string reason;  // why this node was chosen
  // Why other nodes were not chosen: at most kGroundsMax nodes, and the number of the rest.
  std::vector<std::string> grounds{};
  bool last_resort = false;  // the node failed to start the instance, or its interface is down
};
inline constexpr std::size_t kGroundsMax = 8;

// The instances that must stop on a node before another instance fits there.
struct Eviction {
  NodeName node;
  Placements victims;  // empty if the instances that are already stopping free enough room
};

struct Move {
  const Placement* placement = nullptr;
  NodeName to;
  std::string reason;
};

class Occupancy {
 public:
  Occupancy() = default;
  explicit Occupancy(const ClusterState& state) { follow(state); }
  Occupancy(const Occupancy&) = delete;
  Occupancy& operator=(const Occupancy&) = delete;

  // Updates the index to `state`, and discards all tentative changes.
  void follow(const ClusterState& state);

  // The following changes are tentative, and last until the next follow().
  //
  // Adds a placement, or replaces the one with the same instance ID. Pointers to the replaced
  // placement stay valid.
  void suppose(Placement placement);
  void suppose_gone(const Placement& placement);
  // Reserves room for a future instance, so that nothing else is placed there.
  void promise(const WorkloadSpec& spec, const NodeName& node);
  // A node for which is_avoided() holds at time `at` gets an instance only if no other node can
  // take it.
  void distrust_flapping(const Brakes& brakes, WallTime at);
  // These nodes are the last choice for replacing a lost instance, because they may have failed
  // too.
  void distrust_silent(const std::set<NodeName>& nodes);

  // Returns the result of `query`, called while these instances are temporarily removed.
  template <class Query>
  [[nodiscard]] auto without(const Placements& placements, const Query& query) {
    for (const Placement* placement : placements) remove(*placement);
    auto seen = query();
    for (const Placement* placement : placements) add(*placement);
    return seen;
  }

  // Both lists are valid until the next change. A node lists only instances that occupy room there.
  [[nodiscard]] const Placements& instances_of(const std::string& workload) const {
    return by_workload_.of(workload);
  }
  [[nodiscard]] const Placements& instances_on(const NodeName& node) const {
    return loads_.at(node).placements;
  }
  [[nodiscard]] const NodeRecord* node(const NodeName& name) const {  // null if the node is unknown
    const Load* load = loads_.find(name);
    return load == nullptr ? nullptr : load->node;
  }
  // The nodes that take no instances at all, sorted by name. All other nodes are alive and normal.
  [[nodiscard]] std::vector<const NodeRecord*> closed() const;

  // Returns why a node of the state cannot take one more instance; nullopt if it can. rejections()
  // returns the reasons of all nodes.
  [[nodiscard]] std::optional<std::string> why_not(const NodeRecord& node,
                                                   const WorkloadSpec& spec) const;
  [[nodiscard]] bool has_room_on(const NodeName& node, const WorkloadSpec& spec) const {
    return has_room(loads_.at(node), spec);
  }
  [[nodiscard]] std::vector<Rejection> rejections(const WorkloadSpec& spec,
                                                  std::size_t most = SIZE_MAX) const;
  // For `port: auto`: returns a port that no instance on the node has. Each `turn` starts the
  // search at a different port, so that the port of an instance that has just stopped is not reused
  // at once.
  [[nodiscard]] std::uint16_t free_port(const NodeName& node, std::uint64_t turn,
                                        const NamedPorts& taken = {}) const;

  // Chooses the node for the next instance. Implemented in occupancy_choice.cpp.
  [[nodiscard]] Choice choose_for(const WorkloadSpec& spec, const PlacementRequest& request) const;
  [[nodiscard]] Choice choose(const WorkloadSpec& spec,
                              const std::vector<NodeName>& given_up_on = {},
                              std::string_view gone = {}) const {
    return choose_for(spec, {given_up_on, NodeName(gone)});
  }
  // How many nodes the choices since follow() have examined in total.
  [[nodiscard]] std::size_t considered() const { return considered_; }
  // Whether `one` is a better node for the next instance than `other`, ignoring their names.
  [[nodiscard]] bool is_better(const WorkloadSpec& spec, const NodeName& one,
                               const NodeName& other) const;

  // Finds a node where instances of a lower priority can make room, preferring the lowest priority
  // and then the fewest instances. Returns nullopt if there is none. If `only` is not empty, only
  // that node is examined. Nodes where the instance is known not to run are skipped. Implemented in
  // occupancy_eviction.cpp.
  [[nodiscard]] std::optional<Eviction> eviction_for(
      const WorkloadSpec& spec, std::string_view only = {},
      const std::vector<NodeName>& excluded = {}) const;

  // Returns the most useful move off the fullest node that has one; nullopt if no move helps. A
  // move helps if both nodes end up with a lower reserved share than the fuller node had, so
  // rebalancing terminates. An instance that reserves nothing helps if it evens out the instance
  // counts. No move worsens a workload's spread or affinity, or moves an instance that has a lease
  // or data on its node. Implemented in occupancy_balance.cpp.
  [[nodiscard]] std::optional<Move> best_move() const;

 private:
  class Choosing;
  class Balancing;
  struct Load;
  // The reserved thousandths of the scarcer resource, the number of instances, and the name.
  using Rank = std::tuple<std::uint64_t, std::size_t, std::string>;
  using Ranking = std::map<Rank, const Load*>;
  struct ByRank {
    bool operator()(const Load* one, const Load* other) const;
  };
  struct Zone {
    std::set<const Load*, ByRank> open;
    // Bits as in Load::unmet: each node of the zone violates one of these constraints. 0 if
    // unknown.
    mutable std::uint64_t unmet = 0;
  };
  struct Count {                // instances of one workload
    std::uint32_t present = 0;  // of the wanted revision, which remain after a rollout
    std::uint32_t all = 0;
  };
  // The distribution of the instances of the workload that the last choice was for. A workload gets
  // many instances in a row, so this cache is updated as they are added.
  struct Spread {
    std::string workload;        // empty if there is none
    std::uint64_t revision = 0;  // 0: all revisions count as wanted
    std::uint64_t stamp = 0;
    std::map<std::string_view, Count> zones;
  };
  struct Load {  // both sums have 64 bits, so that values from users cannot overflow them
    const NodeRecord* node = nullptr;  // null if the node is unknown, but instances refer to it
    std::uint64_t cpu_millis = 0;
    std::uint64_t memory_bytes = 0;
    Placements placements{};
    std::uint64_t assignment_bytes = 0;  // the size of its assignments if none shares a spec
    // The highest instance ID that has been here. A higher ID is appended without a search.
    InstanceId highest = 0;
    bool open = false;  // the node accepts new instances
    mutable bool silent = false;
    // The ports of its instances, so that a choice need not read the instances.
    std::vector<std::uint16_t> ports{};
    // One bit for each constraint in constraints_ that the node is known to violate.
    mutable std::uint64_t unmet = 0;
    Ranking::iterator place{};               // valid while the node is open
    Zone* zone = nullptr;                    // valid while the node is open
    mutable std::uint64_t spread_stamp = 0;  // `spread` is valid if this equals Spread::stamp
    mutable Count spread{};
  };
  // The first reason why an instance does not fit on a node, not yet formatted as text.
  struct Obstacle {
    enum class Kind {
      None,
      Unit,
      Socket,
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
    const Placement* placement = nullptr;  // set for Unit, Port, Member and Neighbour
    std::uint16_t port = 0;                // set for Port
  };

  [[nodiscard]] static std::uint64_t reserved(const Load& load);  // as in Rank
  [[nodiscard]] static bool fulfils(const Load& load, const Constraint& preference);
  [[nodiscard]] static std::ptrdiff_t unmet_preferences(const Load& load, const WorkloadSpec& spec);
  [[nodiscard]] std::size_t placement_count() const { return state_.placements.size() + added_; }
  [[nodiscard]] bool flaps(const Load& load) const;
  void undo_tentative();  // undoes the tentative changes
  void follow_node(const NodeName& name, const NodeRecord* record);
  void note_rules(const WorkloadRecord& record, bool holds);
  void follow_spread(const std::string& workload, std::uint64_t revision) const;
  void count_in_spread(const Placement& placement, bool there) const;
  void add(const Placement& placement);
  void remove(const Placement& placement);
  void replace(const Placement& was, const Placement& is);
  template <class Change>
  void change_load(const NodeName& node, const Change& change);
  static void hold(Load& load, const Placement& placement);
  static void release(Load& load, const Placement& placement);
  [[nodiscard]] const Placement* bad_neighbour(const Load& load, const WorkloadSpec& spec) const;
  [[nodiscard]] Obstacle obstacle(const Load& load, const WorkloadSpec& spec) const;
  [[nodiscard]] bool has_room(const Load& load, const WorkloadSpec& spec) const {
    return obstacle(load, spec).kind == Obstacle::Kind::None;
  }
  [[nodiscard]] std::optional<std::string> why_no_room(const Load& load,
                                                       const WorkloadSpec& spec) const;
  [[nodiscard]] std::uint32_t priority_of(const Placement& placement) const;
  [[nodiscard]] std::optional<Placements> victims_on(const Load& load,
                                                     const WorkloadSpec& spec) const;

  ClusterState state_;  // only the nodes, workloads and placements; the members below point into it
  SupposedInstances by_workload_;
  ByName<Load> loads_;
  Ranking open_;                                    // nodes that accept new instances
  std::map<std::string_view, const Load*> closed_;  // all other nodes
  std::map<std::string, Zone> zones_;               // only zones that have open nodes
  mutable Spread spread_;
  // Only the few workloads that have these properties are listed:
  std::map<std::string, std::uint32_t> priorities_;
  std::map<std::string, std::multiset<std::string>> apart_;  // anti-affinity, in both directions
  std::set<std::string> unmanaged_;
  std::map<std::string, const WorkloadRecord*> with_start_failures_;
  // The first 64 constraints that choices have used. Nodes that violate them stay the emptiest, so
  // without this cache each choice would read their labels again.
  mutable std::vector<Constraint> constraints_;
  // The following members are reset by follow().
  std::deque<Placement> supposed_;
  mutable std::size_t considered_ = 0;
  std::size_t added_ = 0;         // how many of supposed_ are new placements
  InstanceId next_instance_ = 0;  // the next ID after the tentative placements
  // Pairs of the old and the new placement; null if there is none.
  std::vector<std::pair<const Placement*, const Placement*>> swapped_;
  std::deque<Placement> promised_;
  std::optional<Brakes> brakes_;  // decides which nodes count as flapping
  std::vector<const Load*> silent_;
  std::map<std::string_view, std::size_t> silent_in_;  // the number of silent nodes in each zone
  WallTime at_{};
};

}  // namespace muster::failover
