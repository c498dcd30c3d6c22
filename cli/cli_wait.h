// Waits until a change of workloads has finished, and reports whether it succeeded.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/time.h"
#include "cli/cli_client.h"

namespace muster::agent {

// Whether all wanted instances are ready at the newest revision. `workload` comes from the API.
[[nodiscard]] bool is_workload_settled(const nlohmann::json& workload);

// Waits until all instances of these workloads are ready at the newest revision (or, for a job,
// have succeeded), older instances are gone, and each workload that needs an active instance has
// one. For a job without a schedule, waits until its run ends. Prints the status of each workload
// whenever it changes.
//
// Returns Failed, after printing the reason, if an instance cannot run or has failed permanently,
// if a rollout is stuck or rolled back, or if `timeout` expires. A rollback is not a failure if its
// revision is the workload's entry in `earlier_rollbacks`. A workload in `own_revisions` also fails
// if another change replaces that revision before it is rolled out. 0 means the one seen first.
Exit wait_for_workloads(const Target& target, const std::vector<std::string>& names,
                        Duration timeout,
                        const std::map<std::string, std::int64_t>& earlier_rollbacks = {},
                        std::map<std::string, std::int64_t> own_revisions = {});

// For `config put --wait` and `secret put --wait`. Calls `put`, and then waits for the workloads
// that use the config set or the secrets. `versions` has the API paths that list their versions.
Exit put_and_wait(const Target& target, const std::vector<std::string>& versions,
                  const std::string& timeout, const std::function<Exit()>& put);

// Polls `path` until `condition` returns an exit status. Keeps polling during an election.
using ExitCondition = std::function<std::optional<Exit>(const nlohmann::json&)>;
Exit wait_until(const Target& target, const std::string& path, const ExitCondition& condition);

// For workloads that run systemd units and were just applied: warns of each unit that is enabled.
// Only the nodes that run the instances know that, so this waits up to two seconds for their
// reports.
void warn_of_enabled_units(const Target& target, const std::vector<std::string>& names);

}  // namespace muster::agent
