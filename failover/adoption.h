// Adopts running instances that the state lacks: those that were placed after the snapshot from
// which the cluster was restored, and those that a node started after a reboot without a
// coordinator.
//
// Pure functions of the replicated state and of one agent's registration.
#pragma once

#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/rpc.h"

namespace muster::failover {

struct Adoptions {
  // Record the instances, and stop the recorded ones that they have replaced. admit() must follow.
  std::vector<CommandBody> commands;
  // Follow admit(). They pause a rollout for each workload of which a spec runs that the state
  // does not have, so that only an operator replaces it with the restored spec.
  std::vector<CommandBody> pauses;
};

// Pre: the node is alive in `state`.
[[nodiscard]] Adoptions adoptions(const ClusterState& state, const rpc::Register& registration);
// For a node that had left at `left_at`. Pre: as above. admit() must follow.
[[nodiscard]] std::vector<CommandBody> adoptions_after_reboot(const ClusterState& state,
                                                              const rpc::Register& registration,
                                                              WallTime left_at);

}  // namespace muster::failover
