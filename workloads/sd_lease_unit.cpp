#include "workloads/sd_lease_unit.h"

#include <string>

#include <systemd/sd-daemon.h>

namespace muster::workloads {

Descriptor socket_from_systemd() {
  return Descriptor(sd_listen_fds(0) == 1 ? SD_LISTEN_FDS_START : -1);
}

void promise_systemd(Duration time) {
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(time).count();
  const std::string lines = "WATCHDOG_USEC=" + std::to_string(micros) + "\nWATCHDOG=1";
  static_cast<void>(sd_notify(0, lines.c_str()));  // then the promise before this one holds
}

}  // namespace muster::workloads
