// Keeps the secrets of the alerting configuration apart from what operators control.
//
// Pure. Such a secret may be a receiver's key or URL, and only admins configure receivers.
#pragma once

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

// `after`: the state if the command is applied. PermissionDenied: somebody who is not an admin
// changes or names such a secret. Conflict: a new alerting configuration names a secret that a
// workload or a check already receives.
[[nodiscard]] Status check_alerting_secrets(const ClusterState& before, const ClusterState& after,
                                            const Command& command);

}  // namespace muster::agent
