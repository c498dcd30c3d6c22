// Maintains the list of instances that must promise an active instance (the holder) not to take
// over, and derives from that list how the holder can be fenced. failsafe.h explains promises.
//
// Pure. The list is part of the holder's own record, so it outlives the records of the instances on
// it. docs/reference/leases.md has the proof (rule 7).
#pragma once

#include <functional>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"

namespace muster::failover {

// In all functions below, `all` is every instance of the holder's workload.

// True if the holder may be active without a coordinator, now or after a pause.
[[nodiscard]] bool may_stay_active(const Placement& holder);

// True if an instance on this node may_stay_active(). Only an operator can know that the instance
// has exited, so the node is not forgotten automatically.
[[nodiscard]] bool has_possible_holder(const ClusterState& state, const NodeName& node);

// Returns the list entry for `peer`.
[[nodiscard]] Promiser promiser_of(const ClusterState& state, const Placement& peer,
                                   Promiser::State as);

// The holder's list, with the evidence that the instances on it have reported.
[[nodiscard]] std::vector<Promiser> promisers_of(const ClusterState& state, const Placement& holder,
                                                 const Placements& all);

// True if the instance's node is down, or its agent cannot reach the coordinator.
[[nodiscard]] bool is_out_of_reach(const ClusterState& state, const Placement& placement);

// What prevents an earlier holder from staying active when `successor` is chosen.
struct HolderFence {
  enum class Kind {
    Successor,  // the holder needs the successor's promise
    Withheld,   // another instance has stopped promising permanently
    Reachable,  // the holder, or an instance whose promise it needs, can be notified
    None,
  };
  Kind kind = Kind::None;
  // The node of the instance that withholds its promise or can be notified. Empty if that node is
  // out of reach.
  NodeName node{};
};
[[nodiscard]] HolderFence fence_of(const ClusterState& state, const Placement& holder,
                                   const Placement& successor, const Placements& all);

// The message for a holder with HolderFence::Kind::None.
[[nodiscard]] std::string unfenced_text(const Placement& holder);

// True if the node's agent has reported that it does not run the instance.
using IsGone = std::function<bool(const NodeName&, InstanceId)>;
// Returns the new value of Placement::promisers for `holder`.
[[nodiscard]] BoxedOptional<Promisers> next_promisers(const ClusterState& state,
                                                      const Placement& holder,
                                                      const Placements& all, const IsGone& is_gone);

}  // namespace muster::failover
