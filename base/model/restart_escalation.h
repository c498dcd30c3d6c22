// Decides whether a failed instance is restarted, moved or given up.
//
// Pure. Failures escalate as docs/WORKLOADS.md describes: an instance is restarted in place, then
// moved to another node, and finally given up everywhere. The planner and the alert rules must
// agree on this.
#pragma once

#include <string>

#include "base/model/cluster_state.h"

namespace muster {

enum class GivenUp {
  No,          // the node keeps restarting the instance, or it exited as its policy allows
  There,       // the instance must move to another node
  Everywhere,  // the instance is not retried until the workload is applied again or restarted
};

// How many times an instance may be moved after its node gives up on it: restart.moves, or 0 if the
// workload runs on every node. The default for a systemd unit without restart.attempts is 2,
// because systemd's own start limit ends the restarts in place.
[[nodiscard]] std::uint32_t moves_of(const WorkloadSpec& spec);

// Returns No for an instance of an earlier revision, because an instance of the current revision
// replaces it anyway.
[[nodiscard]] GivenUp given_up(const WorkloadRecord& workload, const Placement& placement);
// The same, but returns No if the workload no longer exists.
[[nodiscard]] GivenUp given_up(const ClusterState& state, const Placement& placement);

// Returns a text such as ", next start after 20s". Empty if no start is due, or if the agent does
// not report the time.
[[nodiscard]] std::string next_start_text(const InstanceStatus& status);
[[nodiscard]] std::string next_start_delay(const InstanceStatus& status);  // only the duration

}  // namespace muster
