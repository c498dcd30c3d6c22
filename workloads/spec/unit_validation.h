// Validates the systemd settings of a workload.
//
// Pure: the part of workload_check.h that concerns `driver: systemd` and its keys.
#pragma once

#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

[[nodiscard]] std::vector<Problem> unit_problems(const WorkloadSpec& spec);

}  // namespace muster::workloads
