// The coordinator's last checks of a client's command, against the state, before it is proposed.
//
// Pure. These are the checks that apply() cannot make: they must also hold while an older master
// replays the same log by its own rules.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

// `version`: of the commands that all masters read. `pending`: proposed, and not applied yet.
// Fails as check_alerting_secrets() does. Conflict: it would delete the last admin token.
// Exhausted: an older master could not load the resulting state.
[[nodiscard]] Status admit_command(const ClusterState& state, const Command& command,
                                   std::uint32_t version, std::size_t pending);

}  // namespace muster::agent
