#include "workloads/sd_lease_unit.h"

#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>

#include <sys/socket.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>

namespace muster::workloads {

Descriptor socket_from_systemd() {
  return Descriptor(sd_listen_fds(0) == 1 ? SD_LISTEN_FDS_START : -1);
}

// Not by sd_notify(3), which waits without end while systemd reads nothing and its queue is full.
void promise_systemd(Duration time) {
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(time).count();
  const std::string lines = "WATCHDOG_USEC=" + std::to_string(micros) + "\nWATCHDOG=1";
  const char* const named = ::secure_getenv("NOTIFY_SOCKET");
  const std::string_view name = named == nullptr ? "" : named;
  sockaddr_un to{};
  if (name.empty() || name.size() > sizeof to.sun_path) return;
  to.sun_family = AF_UNIX;
  name.copy(to.sun_path, name.size());
  if (name.front() == '@') to.sun_path[0] = '\0';  // unix(7): an abstract one
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  // When it is lost, the promise before this one holds.
  ::sendto(socket.get(), lines.data(), lines.size(), MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&to), size);
}

}  // namespace muster::workloads
