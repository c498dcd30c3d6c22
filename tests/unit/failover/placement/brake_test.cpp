// Tests when the mass-failure brake, flap budgets and the rate limit hold moves back, and for how
// long.
#include "failover/placement/brake.h"

#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct BrakeTest : PlanTest {
  void SetUp() override {
    nodes(7);
    run(spec("web", 7));
  }
  void fail_all(const Names& names) {
    for (const NodeName& name : names) fails(name);
  }
  void engage() {
    fail_all({"n1", "n2", "n3"});
    turn();
    ASSERT_TRUE(state.brake);
  }
  std::size_t moved() { return decided<PlaceInstance>().size(); }
};

TEST_F(BrakeTest, EngagesOnceAndHoldsUntilReleased) {
  engage();
  EXPECT_EQ(last.commands, (std::vector<CommandBody>{SetBrake{
                               {"n1", "n2", "n3"}, "3 of 7 nodes have failed within 1m"}}));
  EXPECT_TRUE(waits("web", "`muster brake release`"));
  wall += 1h;
  fails("n4");
  EXPECT_TRUE(plans_nothing());
  now(ReleaseBrake{});
  EXPECT_EQ(moved(), 4U);
  EXPECT_FALSE(state.brake);
}

TEST_F(BrakeTest, FailuresBeforeAReleaseDoNotEngageTheBrakeAgain) {
  engage();
  now(ReleaseBrake{});
  wall += 1s;
  fail_all({"n4", "n5"});
  EXPECT_EQ(moved(), 5U);
  fails("n6");
  EXPECT_EQ(moved(), 0U);
  EXPECT_EQ(state.brake.value().nodes, (Names{"n4", "n5", "n6"}));
}

TEST_F(BrakeTest, NeedsBothTheShareAndTheNumberOfFailedNodes) {
  fail_all({"n1", "n2", "n3"});
  const auto engages = [&](std::uint32_t percent, std::uint32_t least) {
    return decide_brake(state, Occupancy(state), wall,
                        {.brakes{.percent = percent, .nodes = least}})
        .change.has_value();
  };
  EXPECT_TRUE(engages(42, 3));
  EXPECT_FALSE(engages(43, 3));
  EXPECT_FALSE(engages(42, 4));
  fail_all({"n4", "n5", "n6", "n7"});
  EXPECT_FALSE(engages(100, 1));
}

TEST_F(BrakeTest, NodesThatLeftOrDiedLongAgoOrAreMaintainedDoNotCount) {
  fails("n1");
  wall += 60s;
  now(NodeLeft{"n2"});
  now(MaintainNode{"n3", Maintenance::Cordoned});
  fail_all({"n3", "n4", "n5"});
  EXPECT_EQ(moved(), 5U);
  fails("n6");
  EXPECT_EQ(decided<SetBrake>().at(0).reason, "3 of 4 nodes have failed within 1m");
}

TEST_F(BrakeTest, NothingMovesWhileSuspectedNodesCouldEngageTheBrake) {
  context.suspected = {"n2", "n3"};
  fails("n1");
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("web", "more nodes are suspected"));
  EXPECT_EQ(last.again, wall + 60s);
  context.suspected = {"n1", "n2"};  // n3 has answered
  EXPECT_EQ(moved(), 1U);
}

TEST_F(BrakeTest, OneFailureInFiveHundredNodesDoesNotWaitForSilentNodes) {
  nodes(500);
  run(spec("web", 500));
  for (int i = 3; i <= 400; ++i) context.silent.insert("n" + std::to_string(i));
  fails("n1");
  EXPECT_EQ(moved(), 1U);
  fails("n2");
  EXPECT_EQ(moved(), 0U);
  EXPECT_TRUE(waits("web", "more nodes are suspected"));
}

TEST_F(BrakeTest, AStandbyTakesOverAndNewWorkIsPlacedButNothingIsReplaced) {
  WorkloadSpec db = group("db");
  db.affinity = {{"node", false, "n2"}, {"node", false, "n3"}};
  run(db);
  run(exclusive("one"));
  ASSERT_EQ(where("db"), (Names{"n1", "n4"}));
  ASSERT_EQ(where("one"), Names{"n2"});
  engage();
  EXPECT_EQ(node_of(active()), "n4");
  EXPECT_TRUE(only<PlaceInstance>(last.commands).empty());
  EXPECT_TRUE(waits("one", "too many nodes have failed"));
  run(spec("new", 2));
  run(spec("web", 8));
  EXPECT_EQ(ready("new"), 2U);
  EXPECT_EQ(ready("web"), 5U) << "the one that was never there";
}

TEST_F(BrakeTest, IsReleasedAtOnceWhenAllNodesReturnAndMovesNothingMeanwhile) {
  engage();
  wall += 10min;
  for (const char* name : {"n1", "n2"}) {
    returns(name);
    EXPECT_TRUE(plans_nothing());
    wall += 1s;
  }
  returns("n3");
  EXPECT_EQ(moved(), 0U);
  EXPECT_FALSE(state.brake);
}

TEST_F(BrakeTest, IsReleasedAfterADelayWhenEnoughNodesHaveReturned) {
  engage();
  returns("n1");
  EXPECT_EQ(turn().again, wall + kBrakeReleaseDelay);
  wall = last.again;
  EXPECT_EQ(moved(), 2U);
  EXPECT_FALSE(state.brake);
  EXPECT_TRUE(plans_nothing());
}

TEST_F(BrakeTest, SettingTheClockBackPreventsNeitherEngagingNorReleasing) {
  wall += 24h;
  engage();
  now(ReleaseBrake{});
  wall -= 24h;
  EXPECT_EQ(moved(), 3U);
  fail_all({"n4", "n5", "n6"});
  turn();
  ASSERT_TRUE(state.brake);
  returns("n4");
  wall -= 10min;
  turn();
  EXPECT_FALSE(state.brake);
}

TEST_F(BrakeTest, MovesBeyondTheRateLimitWaitAndHigherPrioritiesGoFirst) {
  WorkloadSpec high = stateless("zigh");
  high.priority = 1;
  run(high);
  context.brakes.moves_per_minute = 2;
  fail_all({"n1", "n2"});
  EXPECT_EQ(moved(), 2U);
  EXPECT_EQ(copies("zigh").size(), 1U);
  EXPECT_TRUE(waits("web", "instance 2 on n2 waits for its turn to be moved"));
  wall += 59s;
  run(spec("new", 3));
  EXPECT_EQ(ready("new"), 3U);
  EXPECT_EQ(ready("web"), 6U);
  EXPECT_EQ(last.again, wall + 1s);
  EXPECT_EQ(only<PlaceInstance>(plan(state, wall - 10min, context).commands).size(), 1U)
      << "the clock was set back";
  wall += 1s;
  EXPECT_EQ(moved(), 1U);
}

struct FlapTest : PlanTest {
  void SetUp() override {
    nodes(3);
    context.brakes.flaps = 2;
  }
  void fail_and_return(const NodeName& name) {
    wall += 1s;
    fails(name);
    finish();
    returns(name);
    finish();
  }
};

TEST_F(FlapTest, AFlappingWorkloadStaysUntilTheWindowEndsOrAnOperatorAcknowledges) {
  run(stateless("web"));
  const WallTime first = wall + 1s;
  fail_and_return(where("web")[0]);
  fail_and_return(where("web")[0]);
  fails(where("web")[0]);
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("web", "`muster acknowledge workload web`"));
  EXPECT_EQ(last.again, first + 10min);
  for (const WallTime at : {last.again, first - 1min}) {
    EXPECT_EQ(only<PlaceInstance>(plan(state, at, context).commands).size(), 1U);
  }
  now(Acknowledge{"web", ""});
  EXPECT_EQ(decided<PlaceInstance>().size(), 1U);
}

TEST_F(FlapTest, AFlappingGroupDoesNotFailOverButCanBeDrained) {
  run(group("db"));
  for (int i = 0; i < 2; ++i) {
    is(active(), Phase::Backoff);
    turn();
    finish();
  }
  ASSERT_EQ(active(), 1U);
  is(1, Phase::Backoff);
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("db", "`muster acknowledge workload db`"));
  simulate_agents();
  drain("n1");
  finish();
  EXPECT_EQ(where("db"), Names{"n2"});
}

TEST_F(FlapTest, ASilentNodeIsTheLastChoiceForALostInstance) {
  context.silent = {"n1", "n2"};
  run(stateless("web"));
  ASSERT_EQ(where("web"), Names{"n1"}) << "it was not lost";
  fails("n1");
  const auto next = [&] { return only<PlaceInstance>(plan(state, wall, context).commands).at(0); };
  EXPECT_EQ(next().node, "n3");
  context.silent = {"n3"};
  EXPECT_EQ(next().node, "n2");
  context.silent = {"n2", "n3"};
  EXPECT_EQ(next().node, "n2");
}

TEST_F(FlapTest, AFlappingNodeIsTheLastChoice) {
  fail_and_return("n1");
  fail_and_return("n1");
  run(spec("web", 3));
  EXPECT_EQ(where("web"), (Names{"n2", "n2", "n3"}));
  run(group("db", 2));
  EXPECT_EQ(where("db"), (Names{"n1", "n2", "n3"}));
  wall += 10min;
  run(spec("web", 4));
  EXPECT_EQ(where("web")[0], "n1");
}

}  // namespace
}  // namespace muster::failover
