// Decides the state of a check from the reports of the nodes that run it.
//
// Pure; for the coordinator.
#pragma once

#include <optional>
#include <vector>

#include "base/model/check_commands.h"
#include "base/time_zone.h"

namespace muster::health {

// Returns the change to write, or nothing if the record is up to date. A changed state or action
// causes a write. With `compares_messages`, so does a new message from a node on which the check
// does not pass. A node that has no result yet never causes a change. After planned downtime,
// a result that confirms the state causes a write, too.
// Pre: no report is about a run that began before the latest end of planned downtime.
[[nodiscard]] std::optional<CheckChange> judge_check(const CheckRecord& record,
                                                     const CheckObservations& observations,
                                                     WallTime now, bool compares_messages = false,
                                                     const Zones& zones = {});

// Returns the changes that record what happened within `unwatched`, a time without a coordinator:
// the outages that began and ended in it, and the part in which no node ran the check, oldest
// first. The nodes that were running then decide. Empty until all have reported.
[[nodiscard]] std::vector<CheckChange> unreported_outages(const CheckRecord& record,
                                                          const CheckObservations& observations,
                                                          TimeSpan unwatched, WallTime now);

}  // namespace muster::health
