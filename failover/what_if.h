// What would the coordinator do if nodes failed, one were drained, or workloads were applied?
//
// A pure function; any thread. It applies the event to a copy of the state, and then takes turns
// with plan() in a time of its own: it answers for the agents, whose copies all get ready and end
// when they are told to. docs/reference/placement.md says where its seconds come from.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "failover/placement.h"

namespace muster::failover {

// All of it happens at once.
struct Supposition {
  std::set<NodeName> fail{};
  std::string zone{};  // all of its nodes fail; empty: none
  NodeName drain{};    // empty: none
  Duration deadline = std::chrono::hours(1);
  std::vector<WorkloadSpec> apply{};
  std::optional<CommandBody> order{};  // MarkNode or Rebalance
  std::optional<PruneLabel> prune{};   // with `apply`
};

// What counts beside the state. The times are those of the default settings.
struct Premises {
  Circumstances beside{};
  std::set<NodeName> voters{};                          // empty: the nodes that are masters
  Duration detection = std::chrono::milliseconds(800);  // from a node's death to the verdict
  Duration election = std::chrono::milliseconds(450);   // from a coordinator's death to the next
  std::size_t rounds_max = 2000;                        // calls of plan()
  std::function<bool()> enough{};  // asked between two steps; true ends it. May be left out
};

enum class Action {
  Lose,      // its node fails
  Place,     // a new copy
  Activate,  // it is made the active one
  Demote,    // the active one loses its lease, and no other follows
  Stop,
};
[[nodiscard]] std::string_view to_text(Action action);  // "lose", "place", ...

struct ForeseenStep {
  Action action = Action::Place;
  std::string workload;
  InstanceId instance = 0;  // of a new copy: the number that it gets unless others come between
  NodeName node;
  std::string reason{};
  Duration at{};                    // since the event: when it is decided, or happens
  std::optional<Duration> ready{};  // likewise: of Place when it is ready, of Activate when active
  bool measured = false;            // its start is timed by copies that there are, not by probes
};

struct Forecast {
  std::set<NodeName> failed;        // by the supposition
  std::vector<ForeseenStep> steps;  // by `at`
  // At the end, by workload: why a copy finds no node ("n2: port 80 is taken"), and Plan::waits.
  std::map<std::string, std::vector<std::string>> unplaceable;
  std::map<std::string, std::string> waits;
  bool brake = false;        // it is engaged at the end
  bool quorum_lost = false;  // then nothing is decided, and all that has a lease ends
  bool new_coordinator = false;
  bool complete = true;  // false: it was ended by Premises::rounds_max or enough()
  ClusterState state;    // at the end
};

// NotFound: there is no such node or zone. InvalidArgument: workloads of more than 10,000 copies.
// Else it fails as apply() does with the drain or one of the workloads.
[[nodiscard]] Result<Forecast> what_if(ClusterState state, WallTime now,
                                       const Supposition& supposed, const Premises& premises = {});

}  // namespace muster::failover
