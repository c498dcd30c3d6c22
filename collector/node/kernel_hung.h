// How many tasks has this machine's kernel found hanging?
//
// Core, no state: text of /proc/sys/kernel/hung_task_detect_count (Linux 6.13) in, one counter out.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/sample.h"

namespace muster::collector {

// DataLoss when it is not one number.
[[nodiscard]] Result<Families> parse_kernel_hung(std::string_view count_text);

}  // namespace muster::collector
