// The coordinator's final validation of a client's command against the state, before the command is
// proposed.
//
// Pure. apply() cannot enforce these rules, because a stored log must replay as it was first
// applied.
#pragma once

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

// Fails like check_alerting_secrets(), and with Conflict if the command would delete the last admin
// token.
[[nodiscard]] Status admit_command(const ClusterState& state, const Command& command);

}  // namespace muster::agent
