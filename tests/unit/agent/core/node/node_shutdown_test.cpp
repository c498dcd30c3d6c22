// Tests how long an agent waits before it leaves or restarts.
#include "tests/unit/agent/core/node/agent_fixture.h"

namespace muster::agent {
namespace {

struct NodeShutdownTest : AgentTest {
  NodeShutdownTest() {
    assign_web();
    inject(InstanceSaved{7, {}});
    inject(ProcessStarted{7, 1, 42, 5});
  }
  [[nodiscard]] bool stops() const {
    return node->supervisor().instances().at(7).status().phase == Phase::Stopping;
  }
  void tick_after(Duration time) {
    now += time;
    inject(Tick{});
  }
};

TEST_F(NodeShutdownTest, ALeavingAgentKeepsItsInstancesUntilTheyRunElsewhere) {
  inject(LeaveRequested{});
  EXPECT_EQ(shutdown_notices, 1);
  inject(FrameArrived{stream, ShutdownNotice{}});
  inject(FrameArrived{stream, rpc::HeartbeatAck{}});
  EXPECT_FALSE(stops());
  inject(FrameArrived{stream, rpc::Assignments{1, {}}});  // the instance is unassigned
  EXPECT_TRUE(stops());
}

TEST_F(NodeShutdownTest, AnAgentLeavesEvenIfTheMastersDoNotConfirmItsNotice) {
  inject(LeaveRequested{});
  tick_after(2999ms);
  EXPECT_FALSE(stops());
  EXPECT_LE(node->deadline(), now + 1ms);
  tick_after(1ms);
  EXPECT_TRUE(stops());
}

TEST_F(NodeShutdownTest, WithoutACoordinatorAnAgentLeavesAtOnce) {
  inject(StreamClosed{stream, "reset"});
  inject(LeaveRequested{});
  EXPECT_TRUE(stops());
}

struct JustStartedTest : NodeShutdownTest {
  JustStartedTest() {
    RecoveredInstance web{{}, true, 60s};
    web.stored.assignment.instance = 7;
    web.stored.assignment.spec.name = "web";
    web.stored.pid = 42;
    Recovered recovered;
    recovered.instances = {web};
    begin(recovered);
    shutdown_notices = 0;
  }
};

TEST_F(JustStartedTest, AnAgentThatLeavesBeforeItFindsTheCoordinatorStillHandsOver) {
  inject(LeaveRequested{});
  EXPECT_FALSE(stops());
  find_coordinator();
  EXPECT_EQ(shutdown_notices, 1);
  inject(FrameArrived{stream, ShutdownNotice{}});
  for (int heartbeats = 0; heartbeats < 40; ++heartbeats) {
    tick_after(100ms);
    inject(FrameArrived{stream, rpc::HeartbeatAck{}});
  }
  EXPECT_FALSE(stops()) << "others are about to take it over";
}

TEST_F(JustStartedTest, ALeavingAgentWaitsThreeSecondsForACoordinator) {
  inject(LeaveRequested{});
  tick_after(2999ms);
  EXPECT_FALSE(stops());
  tick_after(1ms);
  EXPECT_TRUE(stops());
}

TEST_F(NodeShutdownTest, ARestartingAgentExitsOnConfirmationAndLeavesItsInstancesRunning) {
  inject(RestartRequested{});
  EXPECT_EQ(shutdown_notices, 1);
  EXPECT_FALSE(ended);
  inject(FrameArrived{stream, ShutdownNotice{10'000}});
  EXPECT_EQ(ended, 0);
  EXPECT_FALSE(stops());
}

TEST_F(NodeShutdownTest, ARestartDuringAnElectionWaitsForTheNextCoordinator) {
  inject(StreamClosed{stream, "reset"});
  inject(RestartRequested{});
  tick_after(2999ms);
  EXPECT_NE(ended, 0);
  tick_after(1ms);
  EXPECT_EQ(ended, 0);
}

TEST_F(NodeShutdownTest, ARestartLongAfterTheCoordinatorWasLostDoesNotWait) {
  inject(StreamClosed{stream, "reset"});
  tick_after(3s);
  inject(RestartRequested{});
  EXPECT_EQ(ended, 0);
}

TEST_F(NodeShutdownTest, ARestartingAgentWaitsAtMostASecond) {
  inject(RestartRequested{});
  tick_after(1s);
  EXPECT_EQ(ended, 0);
  EXPECT_FALSE(stops());
}

}  // namespace
}  // namespace muster::agent
