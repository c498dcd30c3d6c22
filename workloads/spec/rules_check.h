// Can a workload's `update`, `scale`, `job` and `tolerations` work as they are written?
//
// Pure; a part of workloads/spec/workload_check.h.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

inline constexpr std::size_t kMeasuresMax = 16;  // gates, and metrics of an autoscaler
inline constexpr std::size_t kTolerationsMax = 32;

[[nodiscard]] std::vector<Problem> rule_problems(const WorkloadSpec& spec);

// What is wrong with it, for people; empty: nothing.
[[nodiscard]] std::string flaw_of(const Toleration& toleration);

}  // namespace muster::workloads
