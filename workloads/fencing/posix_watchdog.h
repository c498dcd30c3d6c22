// Controls a watchdog device, which resets the machine unless it is fed regularly.
//
// A driver (Linux: Documentation/watchdog/watchdog-api.rst); one thread. Opening the device arms
// it, and every write feeds it. It stays armed when this object is destroyed or the process exits.
#pragma once

#include <chrono>
#include <string>

#include <sys/types.h>

#include "base/error.h"
#include "base/io/posix_file.h"

namespace muster::workloads {

// The timeout requested from the device. A shorter one would reset machines that only stall
// briefly.
inline constexpr std::chrono::seconds kWatchdogTimeout{5};

// True if the files below `sysfs` show that the device's driver has `nowayout` set.
[[nodiscard]] bool cannot_be_disarmed(dev_t device, const std::string& sysfs);

class WatchdogDevice {
 public:
  // Refuses a device for which cannot_be_disarmed() is true. A pipe or a regular file is accepted
  // in place of a device. Pre: !armed().
  [[nodiscard]] Status arm(const std::string& path);
  void feed() const;
  void disarm();  // the "magic close"
  [[nodiscard]] bool armed() const { return device_.good(); }
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
  Descriptor device_;
};

}  // namespace muster::workloads
