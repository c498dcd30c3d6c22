// The last signs of life that an agent reports when it registers.
//
// Pure. A new coordinator may have been off or cut off when a node failed, so others tell it when
// that was.
#pragma once

#include <vector>

#include "base/model/rpc.h"
#include "health/membership/member_table.h"

namespace muster::agent {

// Of the members that are suspected or have failed: those that were heard most recently.
[[nodiscard]] std::vector<rpc::LastSeen> last_seen_of(const health::MemberTable& members,
                                                      Instant now);

}  // namespace muster::agent
