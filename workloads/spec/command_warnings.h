// Warns of shell syntax in commands, which muster runs without a shell, and of commands that escape
// fencing.
//
// Pure. These are warnings and not errors, because `>` is a valid argument.
#pragma once

#include <string>
#include <vector>

#include "base/model/workload.h"

namespace muster::workloads {

// One line for each command of `spec` that will probably not do what the user intends.
[[nodiscard]] std::vector<std::string> command_warnings(const WorkloadSpec& spec);

}  // namespace muster::workloads
