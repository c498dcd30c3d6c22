// The rules that concern several checks: their dependencies, and the room on the status page.
//
// Pure. Each function looks at the state after a change.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Conflict: the check depends on one that does not exist, or is part of a cycle. `sound` has the
// checks that were found good so far, and grows.
[[nodiscard]] Status check_dependencies_of(const ClusterState& state, const std::string& name,
                                           std::set<std::string_view>& sound);
// Conflict: some check depends on one that does not exist.
[[nodiscard]] Status check_dependencies_exist(const ClusterState& state);
// Exhausted: more than kPublicNamesMax checks and workloads have a public name.
[[nodiscard]] Status check_public_names(const ClusterState& state);

}  // namespace muster::failover
