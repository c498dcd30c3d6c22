// Says why a process could not be started, with the code that decides whether it is tried again.
#pragma once

#include <string>

#include "workloads/process/posix_processes.h"

namespace muster::workloads {

[[nodiscard]] tl::unexpected<Error> start_error(const ProcessStart& start, Code code,
                                                const std::string& why);
// `error` is an errno value.
[[nodiscard]] tl::unexpected<Error> start_error(const ProcessStart& start, const std::string& what,
                                                int error);

// Fails if its command, environment or paths cannot be passed to the kernel.
[[nodiscard]] Status check_words(const ProcessStart& start);

}  // namespace muster::workloads
