// How does systemd hear of this process?
//
// A driver (libsystemd). Any thread.
#pragma once

#include <string>

#include "base/time.h"

namespace muster::agent {

// Whether it started this process and waits for word of it.
[[nodiscard]] bool systemd_listens();
// Lines of sd_notify(3), "NAME=value" each. What it does not get is lost.
void tell_systemd(const std::string& lines);
// The line that asks for so long from now on, to start or to stop.
[[nodiscard]] std::string more_time(Duration wanted);
// It restarts a process that says WATCHDOG=1 less often; 0: it does not look.
[[nodiscard]] Duration watchdog_interval();

}  // namespace muster::agent
