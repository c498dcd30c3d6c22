// Validates a workload's references to files and secrets.
//
// Pure; used by problems() in workloads/spec/workload_check.h. It does not test whether they exist.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

// The signals that onFileChange and stopSignal accept.
inline constexpr std::array<std::string_view, 8> kSignalNames{
    "SIGHUP", "SIGINT", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGTERM", "SIGWINCH"};
// Returns an error message, or "" if `name` is in kSignalNames.
[[nodiscard]] std::string signal_problem(const std::string& name);

[[nodiscard]] std::vector<Problem> file_problems(const WorkloadSpec& spec);

[[nodiscard]] std::string mode_text(std::uint32_t mode);  // such as "0644"

}  // namespace muster::workloads
