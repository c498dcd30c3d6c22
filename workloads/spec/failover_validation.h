// Validates a workload's failover settings, such as `exclusive`, `group` and `floatingAddress`.
//
// Pure: the part of workload_check.h that concerns leases, and where and when instances are placed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"
#include "base/time.h"

namespace muster::workloads {

// The shortest lease. The lifetime of a floating IP is set in whole seconds.
inline constexpr Duration kLeaseMin = std::chrono::seconds(1);
inline constexpr Duration kLeaseMax = std::chrono::minutes(10);
// As many as fit into one slot of the GuardTable (workloads/fencing/posix_guard_table.h).
inline constexpr std::size_t kFloatingAddressesMax = 8;
inline constexpr std::uint32_t kPriorityMax = 1000;

[[nodiscard]] std::vector<Problem> failover_problems(const WorkloadSpec& spec);
// `path` is the path of the mapping that has `ip` and `interface`.
[[nodiscard]] std::vector<Problem> address_problems(const std::string& path,
                                                    const FloatingAddress& address);

// Validates a short list of names at `path`.
void check_names(const char* path, const std::vector<std::string>& names,
                 std::vector<Problem>& out);

}  // namespace muster::workloads
