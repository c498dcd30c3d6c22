// Freezes and thaws the processes of a leased instance.
//
// A driver (cgroup.freeze of control groups version 2, Linux 5.2). Free functions without state;
// any thread. A frozen process runs none of its own code, but SIGKILL still kills it.
#pragma once

#include <string>

#include "base/error.h"
#include "workloads/fencing/posix_guard_table.h"

namespace muster::workloads {

// Returns the directory of the control group that holds all processes of the instance. Fails if the
// main process has exited, or is not in such a group.
[[nodiscard]] Result<std::string> freezer_of(const GuardedInstance& guard);

// Freezes the group. Fails and leaves it thawed if some of its work would continue: it runs a
// program for which escapes_pause() is true, or one of its processes has a child in another group.
// A group that is already frozen stays frozen.
[[nodiscard]] Status freeze_whole(const std::string& group);
Status set_frozen(const std::string& group, bool frozen);
[[nodiscard]] bool is_frozen(const std::string& group);
// Sends SIGKILL to all processes in the group, then thaws the group for its next use.
void kill_frozen(const std::string& group);

// Moves the processes of a systemd unit into a child group that is never thawed. A unit needs this
// because Restart= would undo a kill, and systemd thaws a unit before stopping it.
[[nodiscard]] Status freeze_permanently(const std::string& group);
[[nodiscard]] bool is_frozen_permanently(const std::string& group);

}  // namespace muster::workloads
