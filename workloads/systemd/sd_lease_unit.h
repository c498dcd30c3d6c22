// The lease keeper's interface to systemd when it runs as muster-lease.service: socket activation
// and the service watchdog.
//
// A driver (libsystemd's sd-daemon); nothing blocks.
#pragma once

#include <chrono>

#include "base/io/posix_file.h"
#include "base/time.h"

namespace muster::workloads {

// systemd's timers, including WatchdogSec=, may fire this late: see sd_event_add_time(3).
inline constexpr Duration kSystemdTimerSlack = std::chrono::milliseconds(250);

// Returns the socket of muster-lease.socket, or an invalid descriptor if systemd passed none.
[[nodiscard]] Descriptor socket_from_systemd();

// systemd kills this process unless this function is called again within `time`.
void set_systemd_watchdog(Duration time);

}  // namespace muster::workloads
