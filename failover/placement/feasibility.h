// May a node run a workload at all, whatever runs there already?
//
// Pure functions. Reasons are for people; none means yes.
#pragma once

#include <optional>
#include <string>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Why it gets no new instance of any workload now.
[[nodiscard]] std::optional<std::string> why_closed(const NodeRecord& node);

// Why never one of this: user, version, driver, limits, constraints, taints, volumes.
[[nodiscard]] std::optional<std::string> why_unsuited(const NodeRecord& record,
                                                      const WorkloadSpec& spec);
// Why one that runs there is to go: constraints, and taints with NoExecute.
[[nodiscard]] std::optional<std::string> why_ousted(const NodeRecord& node,
                                                    const WorkloadSpec& spec);

[[nodiscard]] bool meets(const NodeInfo& node, const Constraint& constraint);

// The first; null: there is none.
[[nodiscard]] const Constraint* unmet_constraint(const NodeInfo& node, const WorkloadSpec& spec);
[[nodiscard]] const std::string* missing_volume(const NodeInfo& node, const WorkloadSpec& spec);

// Whether a node is alive and may have an instance when there is room. One that is leaving,
// maintained or cut off counts: an instance that runs there is wanted still.
[[nodiscard]] bool ever_fits(const NodeRecord& node, const WorkloadSpec& spec);

}  // namespace muster::failover
