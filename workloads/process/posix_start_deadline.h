// Ends a child that hangs between fork and exec, as in a network share that does not answer.
//
// A driver (Linux: timer_create(2), /proc). For start_process().
#pragma once

#include <cstdint>

#include "base/time.h"

namespace muster::workloads {

// An execve(2) that has begun in time gets so much longer: a lease may have been renewed since.
inline constexpr Duration kExecMayTake = std::chrono::seconds(5);

// In the child; async-signal-safe. `deadline`: on CLOCK_BOOTTIME.
void kill_unless_executed_by(Duration deadline) noexcept;
// In the parent, of a child that it has not reaped.
[[nodiscard]] bool has_not_executed(std::int64_t pid);

}  // namespace muster::workloads
