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

// Sets a timer that kills the calling process unless it has called execve(2) by `deadline`, which
// is on CLOCK_BOOTTIME. Called in the child; async-signal-safe.
void kill_unless_executed_by(Duration deadline) noexcept;
// True if the child has not completed an execve(2). Called in the parent, before it reaps the
// child.
[[nodiscard]] bool has_not_executed(std::int64_t pid);

}  // namespace muster::workloads
