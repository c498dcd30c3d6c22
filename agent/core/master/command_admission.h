// The coordinator's final validation of a client's command against the state, before the command is
// proposed.
//
// Pure. apply() cannot enforce these rules, because they must also hold while an older master
// replays the same log by its own rules.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

// `version` is the command version that all masters can read. `pending` counts the commands that
// are proposed but not applied yet. Fails like check_alerting_secrets(), with Conflict if the
// command would delete the last admin token, and with Exhausted if an older master could not load
// the resulting state.
[[nodiscard]] Status admit_command(const ClusterState& state, const Command& command,
                                   std::uint32_t version, std::size_t pending);

}  // namespace muster::agent
