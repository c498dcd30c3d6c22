// Can a workload be given the files and secrets that it names?
//
// Pure; a part of workloads/spec/workload_check.h. Whether they exist is not asked here.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

// What onFileChange and stopSignal can name.
inline constexpr std::array<std::string_view, 8> kSignalNames{
    "SIGHUP", "SIGINT", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGTERM", "SIGWINCH"};
[[nodiscard]] std::string signal_problem(const std::string& name);  // empty: it is one of them

[[nodiscard]] std::vector<Problem> file_problems(const WorkloadSpec& spec);

[[nodiscard]] std::string mode_text(std::uint32_t mode);  // "0644"

}  // namespace muster::workloads
