// How is all printed that the copies of a workload have printed?
//
// A driver (stdout, agents' APIs).
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "agent/cli/cli_client.h"

namespace muster::agent {

// Of one whose copies have ended: of each node the last. When fewer than `runs_on` nodes have any,
// those that cannot be asked are named, and the result is not Done. If JSON is wanted, it appends
// to `logs` and prints nothing.
Exit print_output_of(const Target& target, const std::string& workload, std::size_t runs_on,
                     nlohmann::json& logs);

}  // namespace muster::agent
