// Decides the state of a check from what its nodes have reported.
//
// Pure; for the coordinator.
#pragma once

#include <optional>

#include "base/model/check_commands.h"
#include "base/time_zone.h"

namespace muster::health {

// What is to be written; nothing: the record is up to date. A change of a state or of an action is
// a reason to write, and with `rewords` also a new message of a node that does not pass. A node
// that has no result yet never causes a change.
[[nodiscard]] std::optional<CheckChange> judge_check(const CheckRecord& record,
                                                     const CheckObservations& observations,
                                                     WallTime now, bool rewords = false,
                                                     const Zones& zones = {});

}  // namespace muster::health
