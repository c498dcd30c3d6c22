// Reports this process's state to systemd (sd_notify).
//
// A driver (libsystemd). Any thread.
#pragma once

#include <string>

#include "base/time.h"

namespace muster::agent {

// Whether systemd started this process and expects notifications from it.
[[nodiscard]] bool systemd_listens();
// Sends "NAME=value" lines as in sd_notify(3). A failed send is not retried.
void notify_systemd(const std::string& lines);
// The line that extends systemd's start or stop timeout to `wanted` from now.
[[nodiscard]] std::string extend_timeout_line(Duration wanted);
// systemd restarts a process that sends WATCHDOG=1 less often than this. 0 if the watchdog is off.
[[nodiscard]] Duration watchdog_interval();

}  // namespace muster::agent
