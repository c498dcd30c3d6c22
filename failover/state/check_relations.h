// Validates the rules that involve several checks: their dependencies, and the size limit of the
// status page.
//
// Pure. Each function examines the state after a change.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Fails with Conflict if the check depends on a check that does not exist, or is part of a cycle.
// `validated` holds the checks that have passed so far, and this call adds to it.
[[nodiscard]] Status check_dependencies_of(const ClusterState& state, const std::string& name,
                                           std::set<std::string_view>& validated);
// Fails with Conflict if any check depends on a check that does not exist.
[[nodiscard]] Status check_dependencies_exist(const ClusterState& state);
// Fails with Exhausted if more than kPublicNamesMax checks and workloads have a public name.
[[nodiscard]] Status check_public_names(const ClusterState& state);

}  // namespace muster::failover
