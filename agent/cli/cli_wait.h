// When is a change of workloads finished, and did it go well?
//
// A driver (stdout, an agent's API).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "agent/cli/cli_client.h"
#include "base/time.h"

namespace muster::agent {

// Of a workload as the API shows it: all wanted instances are ready at the newest revision.
[[nodiscard]] bool is_workload_settled(const nlohmann::json& workload);

// Prints how each of these workloads stands, whenever that changes, until all copies are ready at
// the newest revision (or, of a job, have ended well), older ones are gone, and one is active
// where one is to be. Failed: a copy cannot run or has failed for good, or `patience` is over; the
// reason was said. So is a roll-out that is reverted or cannot go on, unless the revert is the
// revision that `over` has for its workload. A job without a schedule is waited for until its run
// ends.
Exit wait_for_workloads(const Target& target, const std::vector<std::string>& names,
                        Duration patience, const std::map<std::string, std::int64_t>& over = {});

// For `config put --wait` and `secret put --wait`. `versions`: the paths that list the versions of
// the config set or the secrets. Calls `put`, and then waits for the workloads that use it.
Exit put_and_wait(const Target& target, const std::vector<std::string>& versions,
                  const std::string& timeout, const std::function<Exit()>& put);

// Asks for `path` until `judge` says how it ends, also over elections.
using Judge = std::function<std::optional<Exit>(const nlohmann::json&)>;
Exit wait_until(const Target& target, const std::string& path, const Judge& judge);

// Of these workloads of units, just applied: warns of each unit that is enabled. Only the nodes of
// its copies know that, for whose word it waits two seconds at most.
void warn_of_enabled_units(const Target& target, const std::vector<std::string>& names);

}  // namespace muster::agent
