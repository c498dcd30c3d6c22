#include "agent/runtime/host/posix_abort_record.h"

#include <csignal>
#include <cstdlib>

#include <gtest/gtest.h>

#include "failover/placement.h"
#include "failover/state/commands.h"
#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

// Each step runs in a child process, because the step ends its process.
struct AbortRecordDeathTest : testing::Test {
  AbortRecorder coordinate() {
    AbortRecorder recorder = open_abort_record(dir.path()).value().recorder;
    recorder.set_coordinating(true);
    recorder.set_index(41);
    return recorder;
  }
  void abort_while_planning() {
    const AbortRecorder recorder = coordinate();
    ClusterState state;
    WorkloadSpec spec;
    spec.name = "web";
    CHECK(failover::apply(state, 1, {PutWorkload{spec}}).has_value());
    failover::PlanContext circumstances;
    circumstances.on_workload = [&](std::string_view workload) {
      recorder.set_workload(workload);
      std::abort();
    };
    static_cast<void>(failover::plan(state, {}, circumstances));
  }
  void exit_with_zero_if_history_is(const AbortHistory& expected) {
    std::_Exit(open_abort_record(dir.path()).value().history == expected ? 0 : 1);
  }
  void expect_history(const AbortHistory& expected) {
    EXPECT_EXIT(exit_with_zero_if_history_is(expected), testing::ExitedWithCode(0), "")
        << read_file(dir.path() + "/aborts");
  }
  TempDir dir;
};

TEST_F(AbortRecordDeathTest, AbortsOfACoordinatorAreCountedWithTheWorkloadThatWasPlanned) {
  EXPECT_EXIT(abort_while_planning(), testing::KilledBySignal(SIGABRT), "");
  expect_history({1, 41, "web"});
  EXPECT_DEATH((coordinate(), std::raise(SIGSEGV)), "");
  expect_history({2, 41, "web"});
  EXPECT_DEATH((coordinate().set_coordinating(false), std::abort()), "");
  expect_history({2, 41, "web"});
  EXPECT_EXIT((coordinate().set_count(0), std::_Exit(0)), testing::ExitedWithCode(0), "");
  expect_history({0, 41, ""});
}

TEST_F(AbortRecordDeathTest, ADamagedFileCountsAsEmpty) {
  write_file(dir.path() + "/aborts", "three");
  expect_history({});
}

}  // namespace
}  // namespace muster::agent
