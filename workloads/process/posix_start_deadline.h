// Kills a child that hangs between fork and exec, for example on an unresponsive network share.
//
// A driver (Linux: timer_create(2), /proc), used by start_process().
#pragma once

#include <cstdint>

#include "base/time.h"

namespace muster::workloads {

// Extra time for an execve(2) that began before the deadline: the lease may have been renewed
// since.
inline constexpr Duration kExecGracePeriod = std::chrono::seconds(5);

// Called in the child; async-signal-safe. `deadline` is on CLOCK_BOOTTIME.
void kill_unless_executed_by(Duration deadline) noexcept;
// Called in the parent, for a child that it has not reaped.
[[nodiscard]] bool has_not_executed(std::int64_t pid);

}  // namespace muster::workloads
