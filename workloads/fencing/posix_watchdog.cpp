#include "workloads/fencing/posix_watchdog.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

namespace muster::workloads {

Status WatchdogDevice::arm(const std::string& path) {
  const auto refuse = [&path](const std::string& why) {
    return fail(Code::Unavailable, "failover.watchdog " + path + " is not armed: " + why);
  };
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 && S_ISBLK(info.st_mode)) return refuse("it is a disk");
  device_ =
      Descriptor(::open(path.c_str(), O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  if (!device_.good()) return refuse(std::generic_category().message(errno));
  path_ = path;
  if (!S_ISCHR(info.st_mode)) return {};
  watchdog_info kind{};
  if (::ioctl(device_.get(), WDIOC_GETSUPPORT, &kind) != 0) {
    device_.reset();
    return refuse("it is no watchdog");
  }
  int timeout = kWatchdogTimeout.count();
  ::ioctl(device_.get(), WDIOC_SETTIMEOUT, &timeout);  // else it keeps its own
  return {};
}

void WatchdogDevice::feed() const { (void)write_all(device_.get(), "."); }

void WatchdogDevice::disarm() {
  (void)write_all(device_.get(), "V");
  device_.reset();
}

}  // namespace muster::workloads
