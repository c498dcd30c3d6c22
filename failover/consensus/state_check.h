// The consistency check of a decoded state: do its counters and references fit together?
//
// Pure. apply() keeps all of this true, and the planner relies on it. A snapshot that breaks it was
// damaged or edited, and would give out an instance number or a fencing token twice, or abort every
// coordinator.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/wire/codec.h"

namespace muster::failover {

// Fails with DataLoss, naming the first contradiction.
[[nodiscard]] Status check_consistency(const ClusterState& state);

// Decodes and checks a state. Every snapshot is opened by this.
[[nodiscard]] Result<ClusterState> load_state(const Codec& codec, std::string_view bytes);
// Encodes a state, and fails unless load_state() takes the result.
[[nodiscard]] Result<std::string> encode_loadable_state(const Codec& codec,
                                                        const ClusterState& state);

}  // namespace muster::failover
