// Validates the service settings of a workload.
//
// Pure; used by problems() in workloads/spec/workload_check.h. Values that pass are safe to write
// unchanged into the HTTP load balancer's configuration.
#pragma once

#include <cstddef>
#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

inline constexpr std::size_t kExternalMax = 256;
inline constexpr std::size_t kHttpRoutesMax = 64;
inline constexpr std::size_t kNamedPortsMax = 16;

// Whether the workload only lists external endpoints, and has no instances.
[[nodiscard]] bool runs_nothing(const WorkloadSpec& spec);
[[nodiscard]] std::vector<Problem> service_problems(const WorkloadSpec& spec);

}  // namespace muster::workloads
