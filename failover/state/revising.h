// Creates the next revision of a workload. Decides which instances keep running, what the history
// stores, and what is rolled out.
//
// Core; internal to failover/state.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "failover/state/applying.h"

namespace muster::failover {

enum class RevisionCause { Applied, Retried, Files, Restart, Revert };

struct RevisionChange {
  RevisionCause cause;
  WorkloadSpec spec;
  Pins pins;
  std::string comment{};
  // With Revert, these two become WorkloadRollout::rollback_to and WorkloadRollout::why.
  std::uint64_t like = 0;
  std::string why{};
};

// Gives the workload its next revision.
void revise(Applying& applying, WorkloadRecord& record, const RevisionChange& change);
// Fails with Exhausted if that revision would exceed a limit of the cluster.
[[nodiscard]] Status check_revision_limits(const Applying& applying, const RevisionChange& change);

// Resumes a paused rollout, and returns the response. Failed instances get all their attempts
// again.
std::string resume_rollout(Applying& applying, WorkloadRecord& record);

// Forgets the former specs that no instance runs any more.
void prune_former(ClusterState& state, const std::string& workload);

// Like runs_the_same(), but labels must be equal too while the state's version is below 0.10,
// because older masters restart instances for a changed label.
[[nodiscard]] bool runs_alike(const ClusterState& state, const WorkloadSpec& one,
                              const WorkloadSpec& other);

// Returns why this spec failed when it was last rolled out. Empty if it did not fail.
[[nodiscard]] std::string failure_of(const ClusterState& state, const WorkloadRecord& record,
                                     const WorkloadSpec& spec, const Pins& pins);

// Returns the instances that are tried again when the workload is applied again.
[[nodiscard]] std::set<InstanceId> given_up_everywhere(const ClusterState& state,
                                                       const WorkloadRecord& record);

}  // namespace muster::failover
