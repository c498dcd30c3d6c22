// Which instances must promise an active instance not to take over, and what that proves.
//
// Pure. The list is part of the holder's own record, so it outlives the records of the instances
// on it. docs/reference/leases.md has the proof (rule 7).
#pragma once

#include <functional>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"

namespace muster::failover {

// In all of these, `all` is every instance of the holder's workload.

// It may be active without a coordinator, now or after a pause.
[[nodiscard]] bool may_stay_active(const ClusterState& state, const Placement& holder);

// Such an instance is on this node. Only an operator can know that it has
// ended, so the node is not forgotten by itself.
[[nodiscard]] bool has_possible_holder(const ClusterState& state, const NodeName& node);

// `peer` as an entry of a list.
[[nodiscard]] Promiser promiser_of(const ClusterState& state, const Placement& peer,
                                   Promiser::State as);

// The holder's list, with the evidence that the instances on it have reported.
[[nodiscard]] std::vector<Promiser> promisers_of(const ClusterState& state, const Placement& holder,
                                                 const Placements& all);

// Its node is down, or its agent does not reach the coordinator.
[[nodiscard]] bool is_out_of_reach(const ClusterState& state, const Placement& copy);

// What keeps an earlier holder from staying active when `successor` is chosen.
struct HolderFence {
  enum class Kind {
    Successor,  // the holder needs the successor's promise
    Withheld,   // another instance has stopped promising for good
    Reachable,  // the holder, or an instance whose promise it needs, can be told
    None,
  };
  Kind kind = Kind::None;
  NodeName node{};  // of the instance that withholds or can be told; empty: it is out of reach
};
[[nodiscard]] HolderFence fence_of(const ClusterState& state, const Placement& holder,
                                   const Placement& successor, const Placements& all);

// For people: the holder has HolderFence::Kind::None.
[[nodiscard]] std::string unfenced_text(const Placement& holder);

// The agent of that node has said that it does not run the instance.
using IsGone = std::function<bool(const NodeName&, InstanceId)>;
// What Placement::promisers of `holder` has to be now.
[[nodiscard]] BoxedOptional<Promisers> next_promisers(const ClusterState& state,
                                                      const Placement& holder,
                                                      const Placements& all, const IsGone& is_gone);

}  // namespace muster::failover
