// How long did tasks run on each CPU of this machine, and how long did they wait for it?
//
// Core, no state: text of /proc/schedstat in, node_schedstat_* counters by CPU out.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/sample.h"
#include "collector/odd_entries.h"

namespace muster::collector {

// DataLoss when there is no line of a CPU that is understood.
[[nodiscard]] Result<Families> parse_schedstat(std::string_view schedstat_text,
                                               Complaints& complaints);

}  // namespace muster::collector
