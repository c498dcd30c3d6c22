// Builds the errors for a process that could not be started. The caller decides from the error code
// whether to retry.
#pragma once

#include <string>

#include "workloads/process/posix_processes.h"

namespace muster::workloads {

[[nodiscard]] tl::unexpected<Error> start_error(const ProcessStart& start, Code code,
                                                const std::string& why);
// `error` is an errno value.
[[nodiscard]] tl::unexpected<Error> start_error(const ProcessStart& start, const std::string& what,
                                                int error);

// Fails if the command, environment or paths cannot be passed to the kernel.
[[nodiscard]] Status check_start_strings(const ProcessStart& start);

}  // namespace muster::workloads
