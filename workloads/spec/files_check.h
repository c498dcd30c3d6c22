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

// By which programs are told to read their files again.
inline constexpr std::array<std::string_view, 8> kFileSignals{
    "SIGHUP", "SIGINT", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGTERM", "SIGWINCH"};

[[nodiscard]] std::vector<Problem> file_problems(const WorkloadSpec& spec);

[[nodiscard]] std::string mode_text(std::uint32_t mode);  // "0644"

}  // namespace muster::workloads
