// A node's assignments as one frame: each spec once, and never more than a frame holds.
//
// Pure. The planner keeps a node within the limits of base/model/limits.h by assignment_fits(). A
// state from before those limits may be beyond them, so pack_assignments() makes sure once more.
#pragma once

#include <cstdint>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "base/model/rpc.h"

namespace muster::failover {

// What a placement adds to its node's assignments if it does not share its spec.
[[nodiscard]] std::uint64_t expanded_assignment_bytes(const Placement& placement);

// Whether a node that has `placed`, of `expanded_bytes` together, can take one more instance of
// `spec`. Only the workloads of `state` are read.
[[nodiscard]] bool assignment_fits(const NodeInfo& node, const Placements& placed,
                                   std::uint64_t expanded_bytes, const WorkloadSpec& spec,
                                   const ClusterState& state);

// The items as they are sent to an agent that reads this state version. An instance that does not
// fit is left out and stays pending. The oldest come first, so those that ran before keep running.
[[nodiscard]] std::vector<rpc::Assignment> pack_assignments(
    const std::vector<rpc::Assignment>& items, std::uint32_t agent_version);

// Gives every item its complete spec. InvalidArgument: an item refers to none before it, or the
// result would be larger than any that pack_assignments() makes.
[[nodiscard]] Result<rpc::Assignments> unpack_assignments(rpc::Assignments packed);

}  // namespace muster::failover
