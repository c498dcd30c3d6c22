#include "health/probes/strain.h"

namespace muster::health {
namespace {

// The control loop goes before other work: when it waits for that long, all else waits for longer.
constexpr Duration kLate = std::chrono::milliseconds(100);
// Afterwards what was pushed out of memory and what has queued up takes its time.
constexpr Duration kRecovery = std::chrono::seconds(5);

}  // namespace

std::string_view Busy::with(const Strain& strain) const {
  if (percent_ == 0) return "";
  const double most = percent_ / 100.0;
  if (strain.memory >= most) return "this machine is short of memory";
  if (strain.io >= most) return "this machine waits for its disks";
  // To the kernel a task waits also at its own limit, beside processors that are idle.
  if (strain.cpu >= most && 1 - strain.idle >= most) return "this machine is short of CPU time";
  return strain.loop_lag >= kLate ? "this agent is late itself" : "";
}

void Busy::on_strain(const Strain& strain, Instant now) {
  const std::string_view with = this->with(strain);
  if (with.empty()) return;
  if (with_.empty() || now > until_ + kRecovery) with_ = with;  // one name for one time
  until_ = now;
}

std::string_view Busy::excuse(Instant asked) const {
  return asked <= until_ + kRecovery ? with_ : "";
}

}  // namespace muster::health
