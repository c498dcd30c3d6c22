// Packs a node's assignments into one RPC frame. Instances of the same revision share one spec, and
// the result never exceeds the frame's size limit.
//
// Pure functions. The planner uses assignment_fits() to keep a node within the limits of
// base/model/limits.h. A state that is older than those limits may exceed them, so
// pack_assignments() enforces them again.
#pragma once

#include <cstdint>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"
#include "base/model/rpc.h"

namespace muster::failover {

// Returns the bytes that a placement adds to its node's assignments if it does not share its spec.
[[nodiscard]] std::uint64_t expanded_assignment_bytes(const Placement& placement);

// Whether a node can take one more instance of `spec`. The node has the instances `placed`, which
// total `expanded_bytes`. Only the workloads of `state` are read.
[[nodiscard]] bool assignment_fits(const Placements& placed, std::uint64_t expanded_bytes,
                                   const WorkloadSpec& spec, const ClusterState& state);

// Returns the items as they are sent to an agent. An instance that does not
// fit is left out and stays pending. The oldest come first, so running instances keep running.
[[nodiscard]] std::vector<rpc::Assignment> pack_assignments(
    const std::vector<rpc::Assignment>& items);

// Gives every item its complete spec. Fails with InvalidArgument if an item refers to no earlier
// item, or if the result would be larger than pack_assignments() allows.
[[nodiscard]] Result<rpc::Assignments> unpack_assignments(rpc::Assignments packed);

}  // namespace muster::failover
