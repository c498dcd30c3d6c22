// Validates `artifacts` and `imagePullSecret`.
//
// Pure; used by problems() in workloads/spec/workload_check.h.
#pragma once

#include <string>
#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

// The file name of an artifact that is not unpacked: file_name_of(), percent-decoded.
[[nodiscard]] std::string stored_name_of(const Artifact& artifact);

[[nodiscard]] std::vector<Problem> artifact_problems(const WorkloadSpec& spec);

}  // namespace muster::workloads
