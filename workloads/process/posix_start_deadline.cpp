#include "workloads/process/posix_start_deadline.h"

#include <csignal>
#include <ctime>
#include <sstream>

#include <sys/syscall.h>
#include <unistd.h>

#include "workloads/process/posix_proc.h"

namespace muster::workloads {

// A successful execve(2) deletes the timer. Without a timer the child still refuses to start late.
void kill_unless_executed_by(Duration deadline) noexcept {
  constexpr std::int64_t kSecond = 1'000'000'000;
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  int timer = 0;
  if (::syscall(SYS_timer_create, CLOCK_BOOTTIME, &event, &timer) != 0) return;
  const std::int64_t ns = std::chrono::nanoseconds(deadline).count();
  const itimerspec when{{}, {ns / kSecond, ns % kSecond}};
  ::syscall(SYS_timer_settime, timer, TIMER_ABSTIME, &when, nullptr);
}

bool has_not_executed(std::int64_t pid) {
  constexpr unsigned long kForkedWithoutExec = 0x40;  // PF_FORKNOEXEC
  const std::string stat = read_proc("/proc/" + std::to_string(pid) + "/stat").value_or("");
  std::istringstream fields(stat.substr(stat.rfind(')') + 1));
  std::string skipped;
  for (int field = 3; field < 9; ++field) fields >> skipped;
  unsigned long flags = 0;
  return (fields >> flags) && (flags & kForkedWithoutExec) != 0;
}

}  // namespace muster::workloads
