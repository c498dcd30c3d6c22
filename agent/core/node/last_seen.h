// Lists when silent members were last heard, for an agent's registration.
//
// Pure. A new coordinator may have been down or cut off when a node failed, so it learns the time
// from other agents.
#pragma once

#include <vector>

#include "base/model/rpc.h"
#include "health/membership/member_table.h"

namespace muster::agent {

// Returns the suspected and failed members that were heard most recently.
[[nodiscard]] std::vector<rpc::LastSeen> last_seen_of(const health::MemberTable& members,
                                                      Instant now);

}  // namespace muster::agent
