// Prints the complete output of a workload's instances.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/cli_client.h"

namespace muster::agent {

// For a workload whose instances have exited: prints the output of the last instance on each node.
// If fewer than `runs_on` nodes have output, names the unreachable nodes and returns an error. With
// JSON output, appends to `logs` and prints nothing.
Exit print_output_of(const Target& target, const std::string& workload, std::size_t runs_on,
                     nlohmann::json& logs);

}  // namespace muster::agent
