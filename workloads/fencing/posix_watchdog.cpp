#include "workloads/fencing/posix_watchdog.h"

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>

#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace muster::workloads {

bool cannot_be_disarmed(dev_t device, const std::string& sysfs) {
  const auto flag_in = [](const std::string& path) -> std::optional<bool> {
    std::string text;
    if (!read_file(path, 1, text)) return std::nullopt;
    return text == "1" || text == "Y";
  };
  const std::string number = std::to_string(major(device)) + ":" + std::to_string(minor(device));
  // /dev/watchdog (10:130) is an alias of watchdog0.
  const std::string directory =
      number == "10:130" ? "/class/watchdog/watchdog0" : "/dev/char/" + number;
  if (const auto flag = flag_in(sysfs + directory + "/nowayout")) return *flag;
  // Fallback for a kernel without CONFIG_WATCHDOG_SYSFS.
  std::error_code error;
  for (std::filesystem::directory_iterator at(sysfs + "/module", error), end; !error && at != end;
       at.increment(error)) {
    if (flag_in(at->path() / "parameters/nowayout") == true) return true;
  }
  return false;
}

Status WatchdogDevice::arm(const std::string& path) {
  const auto refuse = [&path](const std::string& why) {
    return fail(Code::Unavailable, "failover.watchdog " + path + " is not armed: " + why);
  };
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 && S_ISBLK(info.st_mode)) return refuse("it is a disk");
  if (S_ISCHR(info.st_mode) && cannot_be_disarmed(info.st_rdev, "/sys"))
    return refuse(
        "its driver has nowayout, and would reset the machine when no instance has a lease");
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
  ::ioctl(device_.get(), WDIOC_SETTIMEOUT, &timeout);  // on failure the device keeps its timeout
  return {};
}

void WatchdogDevice::feed() const { (void)write_all(device_.get(), "."); }

void WatchdogDevice::disarm() {
  (void)write_all(device_.get(), "V");
  device_.reset();
}

}  // namespace muster::workloads
