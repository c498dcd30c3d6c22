// What other commands need of those about checks.
//
// A driver (stdout, an agent's API).
#pragma once

#include <string>
#include <vector>

#include "agent/cli/cli_client.h"
#include "base/model/check.h"

namespace muster::agent {

// Prints the state of each check once its nodes have run it; heartbeat checks are not waited for.
// Failed: one is failing or unknown, or `timeout` is over.
Exit wait_for_checks(const Target& target, const std::vector<CheckSpec>& checks, Duration timeout);

// `muster check try`. `secrets`: NAME=FILE each.
Exit try_checks(const Target& target, const std::string& file,
                const std::vector<std::string>& secrets, const std::string& config);

}  // namespace muster::agent
