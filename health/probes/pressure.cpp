#include "health/probes/pressure.h"

namespace muster::health {
namespace {

// The machine counts as busy if the control loop is this late. That loop has priority, so other
// work waits even longer.
constexpr Duration kLate = std::chrono::milliseconds(100);
// After a busy period, programs need time to reload evicted pages and to work off their queues.
constexpr Duration kRecovery = std::chrono::seconds(5);

}  // namespace

std::string_view BusyDetector::cause_of(const Pressure& pressure) const {
  if (percent_ == 0) return "";
  const double most = percent_ / 100.0;
  if (pressure.memory >= most) return "this machine is short of memory";
  if (pressure.io >= most) return "this machine waits for its disks";
  // The CPUs must be busy too, because the kernel also reports pressure for a task that is
  // throttled by its own CPU limit while CPUs are idle.
  if (pressure.cpu >= most && 1 - pressure.idle >= most) return "this machine is short of CPU time";
  return pressure.loop_lag >= kLate ? "this agent is late itself" : "";
}

void BusyDetector::on_pressure(const Pressure& pressure, Instant now) {
  const std::string_view cause = cause_of(pressure);
  if (cause.empty()) return;
  if (cause_.empty() || now > busy_at_ + kRecovery) cause_ = cause;  // one cause per busy period
  busy_at_ = now;
}

std::string_view BusyDetector::excuse(Instant asked) const {
  return asked <= busy_at_ + kRecovery ? cause_ : "";
}

}  // namespace muster::health
