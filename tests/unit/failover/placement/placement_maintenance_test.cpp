// Tests how a cordon, a drain and `muster unmanage` affect the plan.
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

using MaintenancePlanTest = PlanTest;

TEST_F(MaintenancePlanTest, ACordonedNodeKeepsItsInstancesAndTakesNoMore) {
  nodes(2);
  run(spec("web", 2));
  now(MaintainNode{"n1", Maintenance::Cordoned});
  run(spec("web", 4));
  EXPECT_EQ(where("web"), (Names{"n1", "n2", "n2", "n2"}));
  EXPECT_EQ(why_not("n1", spec("db", 1)), "it is cordoned");
}

TEST_F(MaintenancePlanTest, InADrainTheReplacementIsReadyFirst) {
  nodes(2);
  run(stateless("web"));
  drain("n1");
  EXPECT_EQ(stopped(), Ids{});
  EXPECT_TRUE(waits("web", "1 instance on nodes that are draining"));
  is(2, Phase::Ready);
  const auto ended = decided<StopInstance>();
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].reason, "n1 is draining");
  EXPECT_EQ(turn().again, WallTime{});
}

TEST_F(MaintenancePlanTest, AnInstanceThatFitsNowhereStaysUntilTheDeadline) {
  nodes(1);
  run(spec("web", 1));
  run(exclusive("db"));
  WorkloadSpec front = spec("front", 1);
  front.floating_address = {"192.0.2.5/24", "eth0"};
  run(front);
  drain("n1");
  EXPECT_EQ(stopped(), Ids{});
  EXPECT_TRUE(waits("db", "no other node can take instance 2 on n1: it stays until the deadline"));
  ASSERT_EQ(last.again, wall + 5min);
  wall += 5min - 1ms;
  EXPECT_TRUE(plans_nothing());
  wall += 1ms;
  EXPECT_EQ(stopped(), (Ids{2, 3, 1}));
  EXPECT_EQ(last.again, WallTime{});
}

TEST_F(MaintenancePlanTest, AtTheDeadlineAnInstanceStopsWithoutAReadyReplacement) {
  nodes(2);
  run(without_healing(spec("web", 1)));
  drain("n1");
  wall = turn().again;
  EXPECT_EQ(stopped(), Ids{1});
}

TEST_F(MaintenancePlanTest, ADrainingNodeThatLeavesDoesNotWaitForTheDeadline) {
  nodes(1);
  run(exclusive("db"));
  drain("n1");
  now(NodeShutdownNotice{"n1", {}});
  EXPECT_EQ(stopped(), Ids{1});
}

TEST_F(MaintenancePlanTest, AnEveryNodeInstanceStaysThroughADrainAndARollout) {
  nodes(2);
  WorkloadSpec log = spec("log", 1);
  log.on_every_node = true;
  run(log);
  drain("n1");
  wall += 1h;
  EXPECT_TRUE(plans_nothing());
  now(RestartWorkload{"log"});
  EXPECT_EQ(finish(), Ids{2});
  EXPECT_TRUE(waits("log", "instance 1 on n1 stays of an earlier revision"));
  now(MaintainNode{"n1", Maintenance::None});
  EXPECT_EQ(finish(), Ids{1});
  EXPECT_EQ(where("log"), (Names{"n1", "n2"}));
}

TEST_F(MaintenancePlanTest, NothingIsDoneToAWorkloadThatIsNotManaged) {
  nodes(4);
  run(group("db"));
  now(ManageWorkload{"db", false});
  fails("n1");
  drain("n2");
  now(RestartWorkload{"db"});
  wall += 1h;
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("db", "`muster manage db`"));
  now(StopWorkload{"db"});
  is(2, Phase::Stopped);
  EXPECT_EQ(decided<ForgetInstance>().size(), 1U);
}

}  // namespace
}  // namespace muster::failover
