// Validates a check.
//
// Pure; used for specs from YAML and from other agents. The paths of problems are the YAML keys.
#pragma once

#include <vector>

#include "base/model/check.h"
#include "base/problem.h"

namespace muster::workloads {

// Returns all problems of `spec`.
[[nodiscard]] std::vector<Problem> problems(const CheckSpec& spec);
// Validates the `publicName` of a check or a workload. Returns "" if the name is valid or empty.
[[nodiscard]] std::string public_name_problem(const std::string& name);

}  // namespace muster::workloads
