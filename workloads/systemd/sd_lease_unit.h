// What do the lease keeper and systemd tell each other where it is muster-lease.service?
//
// A driver (libsystemd's sd-daemon); nothing waits.
#pragma once

#include <chrono>

#include "base/io/posix_file.h"
#include "base/time.h"

namespace muster::workloads {

// systemd's timers come up to so much late, that of WatchdogSec= too: sd_event_add_time(3).
inline constexpr Duration kSystemdTimerSlack = std::chrono::milliseconds(250);

// Of muster-lease.socket; none: systemd has handed none over.
[[nodiscard]] Descriptor socket_from_systemd();

// Unless this is said again within `time`, systemd kills this process.
void promise_systemd(Duration time);

}  // namespace muster::workloads
