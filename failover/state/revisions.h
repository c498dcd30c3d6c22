// Which revision does a copy run, and which one is there to go back to?
//
// Pure functions of the replicated state.
#pragma once

#include <optional>

#include "base/model/cluster_state.h"

namespace muster::failover {

// That of Roll::stable; nothing: no roll-out is open, or it has none.
[[nodiscard]] inline std::optional<Revision> stable_of(const ClusterState& state,
                                                       const WorkloadRecord& record) {
  if (!record.roll.open() || record.roll.stable == 0) return std::nullopt;
  return state.revisions.at(record.spec.name).find(record.roll.stable);
}

// It runs the newest revision, with the files of that.
[[nodiscard]] inline bool is_new(const WorkloadRecord& record, const Placement& copy) {
  return copy.revision == record.revision && copy.pins == record.pins;
}

// The newest before the present one that was healthy as a whole; with `other`, of those that run
// something else.
[[nodiscard]] std::optional<Revision> last_healthy(const ClusterState& state,
                                                   const WorkloadRecord& record, bool other);

// What instances of this revision run, as far as that is known.
[[nodiscard]] const WorkloadSpec& spec_of(const WorkloadRecord& record, std::uint64_t revision);

}  // namespace muster::failover
