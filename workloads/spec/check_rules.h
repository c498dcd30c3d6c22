// Validates a check.
//
// Pure, for specs from YAML and from other agents alike. Paths are the YAML keys.
#pragma once

#include <vector>

#include "base/model/check.h"
#include "base/problem.h"

namespace muster::workloads {

// Everything about `spec` that cannot work.
[[nodiscard]] std::vector<Problem> problems(const CheckSpec& spec);
// Of a check or a workload; empty: it is good, or there is none.
[[nodiscard]] std::string public_name_problem(const std::string& name);

}  // namespace muster::workloads
