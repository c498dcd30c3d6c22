#include "agent/runtime/host/posix_run_record.h"

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

// A record that still exists stands for an agent that never stopped.
TEST(RunRecord, OnlyABootThatEndsWhileAnAgentRunsIsUnclean) {
  const TempDir dir;
  const auto start_and_stop = [&](const char* boot) {
    return PosixRunRecord(dir.path(), boot).is_boot_unclean();
  };
  EXPECT_FALSE(start_and_stop("a"));
  const PosixRunRecord crashed(dir.path(), "b");
  EXPECT_FALSE(crashed.is_boot_unclean());
  const PosixRunRecord cut_off(dir.path(), "b");
  EXPECT_FALSE(cut_off.is_boot_unclean());
  EXPECT_TRUE(start_and_stop("c"));
  EXPECT_TRUE(start_and_stop("c"));
  EXPECT_FALSE(start_and_stop("d"));
}

}  // namespace
}  // namespace muster::agent
