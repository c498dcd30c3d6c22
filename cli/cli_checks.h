// Functions for health checks that several subcommands use.
#pragma once

#include <string>
#include <vector>

#include "base/model/check.h"
#include "cli/cli_client.h"

namespace muster::agent {

// Prints the state of each check once its nodes have run it. Does not wait for heartbeat checks.
// Returns Failed if a check is failing or unknown, or if `timeout` expires.
Exit wait_for_checks(const Target& target, const std::vector<CheckSpec>& checks, Duration timeout);

// Implements `muster check try`. Each element of `secrets` has the form NAME=FILE.
Exit try_checks(const Target& target, const std::string& file,
                const std::vector<std::string>& secrets, const std::string& config);

}  // namespace muster::agent
