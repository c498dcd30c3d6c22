// Finds shell syntax in commands, which muster runs without a shell, and commands that escape
// fencing.
//
// Pure. These are warnings and not problems: `>` is a valid argument.
#pragma once

#include <string>
#include <vector>

#include "base/model/workload.h"

namespace muster::workloads {

// One line for each command of `spec` that will probably not do what is meant.
[[nodiscard]] std::vector<std::string> command_warnings(const WorkloadSpec& spec);

}  // namespace muster::workloads
