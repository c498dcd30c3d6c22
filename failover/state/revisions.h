// Finds the revision that an instance runs, and the revision to roll back to.
//
// Pure functions of the replicated state.
#pragma once

#include <optional>

#include "base/model/cluster_state.h"

namespace muster::failover {

// Returns the revision WorkloadRollout::stable. Returns nothing if no rollout is open, or if the
// rollout has no stable revision.
[[nodiscard]] inline std::optional<Revision> stable_of(const ClusterState& state,
                                                       const WorkloadRecord& record) {
  if (!record.roll.open() || record.roll.stable == 0) return std::nullopt;
  return state.revisions.at(record.spec.name).find(record.roll.stable);
}

// True if the instance runs the newest revision, with that revision's files.
[[nodiscard]] inline bool is_new(const WorkloadRecord& record, const Placement& placement) {
  return placement.revision == record.revision && placement.pins == record.pins;
}

// Returns the newest earlier revision that was fully healthy. With `other`, only revisions that run
// something different from the current one count.
[[nodiscard]] std::optional<Revision> last_healthy(const ClusterState& state,
                                                   const WorkloadRecord& record, bool other);

// Returns the spec that instances of this revision run, or the current spec if that is unknown.
[[nodiscard]] const WorkloadSpec& spec_of(const WorkloadRecord& record, std::uint64_t revision);

}  // namespace muster::failover
