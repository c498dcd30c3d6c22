// Decides whether a node may run a workload at all, regardless of what already runs there.
//
// Pure functions. They return a human-readable reason, or nullopt if nothing speaks against the
// node.
#pragma once

#include <optional>
#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Why the node currently takes no new instance of any workload.
[[nodiscard]] std::optional<std::string> why_closed(const NodeRecord& node);

// Why the node cannot run this workload: user, version, driver, limits, constraints, taints or
// volumes.
[[nodiscard]] std::optional<std::string> why_unsuited(const NodeRecord& record,
                                                      const WorkloadSpec& spec);
// Why a running instance must leave the node: a constraint, or a taint with NoExecute.
[[nodiscard]] std::optional<std::string> why_displaced(const NodeRecord& node,
                                                       const WorkloadSpec& spec);

[[nodiscard]] bool meets(const NodeInfo& node, const Constraint& constraint);

// These two return the first unmet constraint or missing volume; null if there is none.
[[nodiscard]] const Constraint* unmet_constraint(const NodeInfo& node, const WorkloadSpec& spec);
[[nodiscard]] const std::string* missing_volume(const NodeInfo& node, const WorkloadSpec& spec);

// Whether the node is alive and could run an instance if it had room. A node that is leaving, in
// maintenance or cut off counts too, because an instance that runs there is still wanted.
[[nodiscard]] bool ever_fits(const NodeRecord& node, const WorkloadSpec& spec);

}  // namespace muster::failover
