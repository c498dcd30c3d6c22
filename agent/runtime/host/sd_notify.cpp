#include "agent/runtime/host/sd_notify.h"

#include <cstdlib>

#include <systemd/sd-daemon.h>

namespace muster::agent {

bool systemd_listens() {
  const char* const socket = ::secure_getenv("NOTIFY_SOCKET");
  return socket != nullptr && *socket != '\0';
}

void notify_systemd(const std::string& lines) {
  // After a failure systemd misses one notification, and the next follows soon.
  static_cast<void>(sd_notify(0, lines.c_str()));
}

std::string extend_timeout_line(Duration wanted) {
  return "EXTEND_TIMEOUT_USEC=" +
         std::to_string(std::chrono::ceil<std::chrono::microseconds>(wanted).count());
}

Duration watchdog_interval() {
  std::uint64_t interval_us = 0;
  if (sd_watchdog_enabled(0, &interval_us) <= 0) return Duration::zero();
  return std::chrono::microseconds(interval_us);
}

}  // namespace muster::agent
