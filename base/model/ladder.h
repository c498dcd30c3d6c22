// What becomes of a copy that has failed?
//
// Pure. The ladder of docs/WORKLOADS.md: restarted in place, moved to another node, given up
// everywhere. Who places copies and who tells people of them must agree on it.
#pragma once

#include <string>

#include "base/model/cluster_state.h"

namespace muster {

enum class GivenUp {
  No,          // its node goes on with it, or it ended as its policy allows
  There,       // it is to be moved to another node
  Everywhere,  // nobody tries it again until it is applied anew or restarted
};

// How often a copy that is given up is moved: restart.moves, and twice for a unit whose workload
// says nothing of the ladder, as systemd's start limit is its first step.
[[nodiscard]] std::uint32_t moves_of(const WorkloadSpec& spec);

// A copy of an earlier revision is not moved: one of the wanted revision takes its place.
[[nodiscard]] GivenUp given_up(const WorkloadRecord& workload, const Placement& copy);
// The same; No when its workload is not there any more.
[[nodiscard]] GivenUp given_up(const ClusterState& state, const Placement& copy);

// ", next start after 20s"; empty: none is due, or its agent does not say it.
[[nodiscard]] std::string next_start_text(const InstanceStatus& status);
[[nodiscard]] std::string next_start_delay(const InstanceStatus& status);  // that time alone

}  // namespace muster
