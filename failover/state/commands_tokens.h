// Limits the list of revoked certificates, which nodes and users share.
//
// Core; internal to failover/state.
#pragma once

#include <cstddef>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

// Erases expired entries if necessary. Fails with Exhausted if `more` entries still do not fit.
[[nodiscard]] Status make_room_for_revoked(ClusterState& state, std::size_t more, WallTime at);

}  // namespace muster::failover
