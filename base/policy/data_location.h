// Finds the nodes that have a workload's data.
//
// Pure functions. The "home" of an instance index is a node on which that index has been ready. The
// planner, the state machine and the alert rules must agree on them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/model/cluster_state.h"

namespace muster {

// Every home of every index. An index's present home comes before its earlier ones, and the index
// that was used last comes first.
[[nodiscard]] std::vector<IndexHome> homes_of(const ClusterState& state,
                                              const WorkloadRecord& record);
// Only the present home of each index, in the same order.
[[nodiscard]] std::vector<IndexHome> present_homes(const ClusterState& state,
                                                   const WorkloadRecord& record);

// The names of its host volumes, and the node's paths of its other writable volumes.
[[nodiscard]] std::vector<std::string> written_sources(const WorkloadSpec& spec);
// The node on which a job or a deleted workload has written to the same volumes as this index, as
// before a rename. Empty if none meets the constraints, or if `spec` has no `data: local`.
[[nodiscard]] NodeName inherited_home(const ClusterState& state, const WorkloadSpec& spec,
                                      std::uint32_t index);
// The nodes on which a job finds the data of its volumes: the homes of the services that use them,
// or else those of deleted workloads and other jobs. Empty if it may run anywhere.
[[nodiscard]] std::set<NodeName> nodes_with_volumes(const ClusterState& state,
                                                    const WorkloadSpec& job);

// Whether a workload with `data: local`, even a deleted one, has its present home on the node.
[[nodiscard]] bool has_local_data(const ClusterState& state, const NodeName& node);
// Whether a workload with `data: local` waits for a node that is drained, or that was shut down and
// is still expected back.
[[nodiscard]] bool waits_by_plan(const ClusterState& state, const WorkloadRecord& record,
                                 WallTime now);
// Says that a workload waits for its data on `home`, and names the two ways on.
[[nodiscard]] std::string waits_for_data_text(const NodeRecord& home);

}  // namespace muster
