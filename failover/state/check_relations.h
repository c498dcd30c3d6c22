// Validates the rules that involve several checks: their dependencies, and the size limit of the
// status page.
//
// Pure. Each function examines `state`, the result of a change to `before`.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Fails with Conflict if the check is part of a cycle, or has a dependency that is neither a check
// nor a workload. It may keep its dependency on a workload that has been deleted.
// `validated` holds the checks that have passed so far, and this call adds to it.
[[nodiscard]] Status check_dependencies_of(const ClusterState& before, const ClusterState& state,
                                           const std::string& name,
                                           std::set<std::string_view>& validated);
// Fails with Conflict if any check depends on a check that the change has deleted.
[[nodiscard]] Status check_dependencies_exist(const ClusterState& before,
                                              const ClusterState& state);
// Fails with Exhausted if more than kPublicNamesMax checks and workloads have a public name.
[[nodiscard]] Status check_public_names(const ClusterState& state);

}  // namespace muster::failover
