// Freezes and thaws the processes of a leased instance.
//
// A driver (Linux 5.2: cgroup.freeze of control groups version 2). Free functions without state;
// any thread. A frozen process runs no instruction of its own, and SIGKILL still ends it.
#pragma once

#include <string>

#include "base/error.h"
#include "workloads/fencing/posix_guard_table.h"

namespace muster::workloads {

// The directory of the control group that has all its processes. Fails when its first process has
// ended, or is in no such group.
[[nodiscard]] Result<std::string> freezer_of(const GuardedCopy& copy);

// Fails, and leaves it thawed, if some of its work would go on: it runs a program that
// escapes_pause(), or one of its processes has a child in another group. If it is frozen already,
// it stays so.
[[nodiscard]] Status freeze_whole(const std::string& group);
Status set_frozen(const std::string& group, bool frozen);
[[nodiscard]] bool is_frozen(const std::string& group);
// SIGKILL for all in it. Then it is thawed, for whatever is started there next.
void kill_frozen(const std::string& group);

// For a unit, whose Restart= would answer a kill, and which systemd thaws when it is told to stop
// it: moves its processes into a group below that stays frozen. It is never thawed again.
[[nodiscard]] Status seal_frozen(const std::string& group);
[[nodiscard]] bool is_sealed(const std::string& group);

}  // namespace muster::workloads
