#include "alerting/heartbeat_schedule.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

struct HeartbeatScheduleTest : testing::Test {
  using Action = HeartbeatSchedule::Action;

  Action step() { return schedule.step(state, 1min, now); }

  ClusterState state;
  HeartbeatSchedule schedule{"n1"};
  Instant now = Instant() + 1h;
};

TEST_F(HeartbeatScheduleTest, EachHeartbeatNeedsAWriteWhichIsRequestedOnce) {
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(step(), Action::Write);
    EXPECT_EQ(step(), Action::Wait);
    EXPECT_EQ(schedule.deadline(), kNever);
    schedule.on_written();
    EXPECT_EQ(step(), Action::Send);
    EXPECT_EQ(step(), Action::Wait);
    now += 1min;
    EXPECT_EQ(schedule.deadline(), now);
  }
}

TEST_F(HeartbeatScheduleTest, ANodeWithAHistoryMustHaveEvaluatedItsRules) {
  state.nodes["n1"].info.history_keep = 24h;
  schedule.on_written();
  EXPECT_EQ(step(), Action::Wait);
  schedule.on_rules_evaluated();
  EXPECT_EQ(step(), Action::Send);
}

TEST_F(HeartbeatScheduleTest, NothingIsDueWithoutAnInterval) {
  EXPECT_EQ(schedule.step(state, std::nullopt, now), Action::Wait);
}

}  // namespace
}  // namespace muster::alerting
