// Collects the number of hung tasks that the kernel has detected.
//
// Core, no state: turns the text of /proc/sys/kernel/hung_task_detect_count (Linux 6.13) into one
// counter.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/sample.h"

namespace muster::collector {

// Fails with DataLoss if the text is not a single number.
[[nodiscard]] Result<Families> parse_kernel_hung(std::string_view count_text);

}  // namespace muster::collector
