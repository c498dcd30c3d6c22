#include "workloads/systemd/sd_lease_unit.h"

#include <cstdlib>
#include <string>

#include <systemd/sd-daemon.h>

#include "base/io/posix_socket.h"

namespace muster::workloads {

Descriptor socket_from_systemd() {
  return Descriptor(sd_listen_fds(0) == 1 ? SD_LISTEN_FDS_START : -1);
}

// Avoids sd_notify(3), which blocks indefinitely if systemd is not reading and its queue is full.
void set_systemd_watchdog(Duration time) {
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(time).count();
  const std::string lines = "WATCHDOG_USEC=" + std::to_string(micros) + "\nWATCHDOG=1";
  const char* const named = ::secure_getenv("NOTIFY_SOCKET");
  if (named != nullptr) try_send_datagram(named, lines);  // if lost, the previous deadline applies
}

}  // namespace muster::workloads
