#include "alerting/workload_troubles.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

using std::chrono::seconds;

struct WorkloadTroubles : testing::Test {
  static constexpr WallTime kStart{seconds(1'700'000'000)};
  std::vector<Alert> after(seconds time) {
    return evaluate(state, kStart + time, {.cluster = "lab"});
  }
  ClusterState state;
};

TEST_F(WorkloadTroubles, AnUnmanagedWorkloadHasAnHourAndThenAMinuteAfterManage) {
  state.workloads["web"].unmanaged = true;
  Placement& stopped = state.placements[1];
  stopped.workload = "web";
  stopped.status.phase = Phase::Backoff;
  stopped.status.at = kStart - std::chrono::minutes(59);
  EXPECT_TRUE(after(seconds(0)).empty());
  EXPECT_EQ(after(seconds(60)).size(), 1U);
  state.workloads["web"].unmanaged = false;
  state.events.push_back({1, kStart, "workload-managed", "workload/web", ""});
  EXPECT_TRUE(after(seconds(59)).empty());
  EXPECT_EQ(after(seconds(60)).size(), 1U);
}

TEST_F(WorkloadTroubles, AJobFailsAtTheThirdFailedAttemptOfARun) {
  state.jobs["import"].runs = {{.number = 4, .tasks = {{.failures = 2}}, .why = "exit 1"}};
  EXPECT_TRUE(after(seconds(0)).empty());
  state.jobs["import"].runs[0].tasks[0].failures = 3;
  EXPECT_TRUE(text_in(after(seconds(0)).at(0).annotations, "description")
                  .starts_with("run 4 keeps failing, and is still retried: exit 1"));
}

}  // namespace
}  // namespace muster::alerting
