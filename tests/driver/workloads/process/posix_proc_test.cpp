#include "workloads/process/posix_proc.h"

#include <csignal>

#include <gtest/gtest.h>
#include <unistd.h>

namespace muster::workloads {
namespace {

// With SIGCHLD ignored, children are reaped at once, so some are read while they disappear.
TEST(ProcStats, AreAbsentForAProcessThatIsBeingReaped) {
  constexpr int kProcesses = 500;
  const auto before = std::signal(SIGCHLD, SIG_IGN);
  int odd = 0;
  for (int i = 0; i < kProcesses && odd == 0; ++i) {
    const pid_t child = ::fork();
    if (child == 0) ::_exit(0);
    for (auto stat = read_stat(child); stat; stat = read_stat(child)) odd += stat->group < 0;
  }
  std::signal(SIGCHLD, before);
  EXPECT_EQ(odd, 0);
}

}  // namespace
}  // namespace muster::workloads
