// Runs a system tool and captures its complete output.
//
// A driver (through posix_processes). Blocks for at most five seconds; any thread.
#pragma once

#include <string>
#include <vector>

namespace muster::workloads {

// Returns an empty string if the tool is not installed, fails, or prints more than 4 MiB.
[[nodiscard]] std::string tool_output_of(const std::vector<std::string>& command);

}  // namespace muster::workloads
