// When is a change of workloads finished, and did it go well?
//
// A driver (stdout, an agent's API).
#pragma once

#include <string>
#include <vector>

#include "agent/cli/cli_client.h"
#include "base/time.h"

namespace muster::agent {

// Prints how each of these workloads stands, whenever that changes, until all copies are ready at
// the newest revision (or, of a job, have ended well) and older ones are gone. Failed: a copy
// cannot run or has failed for good, or `patience` is over; the reason was said.
Exit wait_for_workloads(const Target& target, const std::vector<std::string>& names,
                        Duration patience);

// Of these workloads of units, just applied: warns of each unit that is enabled. Only the nodes of
// its copies know that, for whose word it waits two seconds at most.
void warn_of_enabled_units(const Target& target, const std::vector<std::string>& names);

}  // namespace muster::agent
