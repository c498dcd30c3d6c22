// Checks that `apply --dry-run` and `apply` agree on acceptance and on what changes.
#pragma once

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::property {

// Passes for a command that `muster apply` does not propose.
[[nodiscard]] Status check_dry_run(const ClusterState& state, Command command);

}  // namespace muster::property
