// Keeps the secrets of the alerting configuration out of the reach of operators.
//
// Pure. Such a secret may be a receiver's key or URL, and only admins configure receivers.
#pragma once

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

// `after` is the state with the command applied. Fails with PermissionDenied if a user who is not
// an admin changes or references such a secret. Fails with Conflict if a new alerting configuration
// references a secret that a workload or a check already receives.
[[nodiscard]] Status check_alerting_secrets(const ClusterState& before, const ClusterState& after,
                                            const Command& command);

}  // namespace muster::agent
