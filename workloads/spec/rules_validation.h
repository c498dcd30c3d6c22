// Validates a workload's `update`, `scale`, `job` and `tolerations`.
//
// Pure; used by problems() in workloads/spec/workload_check.h.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

inline constexpr std::size_t kMeasuresMax = 16;  // limits rollout gates and autoscaler metrics
inline constexpr std::size_t kTolerationsMax = 32;

[[nodiscard]] std::vector<Problem> rule_problems(const WorkloadSpec& spec);

// Returns an error message, or "" if the toleration is valid.
[[nodiscard]] std::string toleration_problem(const Toleration& toleration);

}  // namespace muster::workloads
