// Validates that the counters and references of a decoded cluster state are consistent.
//
// Pure. apply() maintains these invariants, and the planner relies on them. A snapshot that breaks
// them was damaged or edited. It would issue an instance ID or a fencing token twice, or abort
// every coordinator.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/wire/codec.h"

namespace muster::failover {

// Fails with DataLoss, naming the first contradiction.
[[nodiscard]] Status check_consistency(const ClusterState& state);

// Decodes and validates a state. Every snapshot is loaded through this function.
[[nodiscard]] Result<ClusterState> load_state(const Codec& codec, std::string_view bytes);
// Encodes a state, and fails unless load_state() accepts the result.
[[nodiscard]] Result<std::string> encode_loadable_state(const Codec& codec,
                                                        const ClusterState& state);

}  // namespace muster::failover
