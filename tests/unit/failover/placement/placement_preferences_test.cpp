// Tests how onReturn, priority, affinity, strategy, volumes and `after` affect placement, and which
// reasons are reported.
#include "base/rng.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct OnReturnTest : PlanTest {
  // Makes instance 1 on n1 lost, and places instance 2 on n2 as its replacement.
  void replace(std::optional<OnReturn> rule) {
    state = {};
    nodes(2);
    WorkloadSpec web = without_healing(stateless("web"));
    web.on_return = rule;
    run(web);
    wall += 1min;
    fails("n1");
    turn();
    wall += 1min;
  }
};

TEST_F(OnReturnTest, EachRuleKeepsTheExpectedInstance) {
  for (const auto& [rule, ends] :
       {std::pair{OnReturn::KeepReplacement, 1U}, std::pair{OnReturn::KeepOriginal, 2U},
        std::pair{OnReturn::BestScore, 1U}, std::pair{OnReturn::LongestRunning, 2U}}) {
    replace(rule);
    simulate_agents();
    returns("n1");
    EXPECT_EQ(stopped(), Ids{ends}) << to_text(rule);
  }
}

TEST_F(OnReturnTest, ByDefaultTheInstanceThatHasServedLongerStays) {
  replace(std::nullopt);
  simulate_agents();
  returns("n1");
  EXPECT_EQ(stopped(), Ids{2});
}

TEST_F(OnReturnTest, AfterALongAbsenceTheReplacementMayHaveServedLonger) {
  for (const auto& [age, ends] : {std::pair{30min, 1U}, std::pair{90min, 2U}}) {
    state = {};
    nodes(2);
    run(stateless("web"));
    wall += age;
    fails("n1");
    finish();
    wall += 1h;
    returns("n1");
    EXPECT_EQ(stopped(), Ids{ends});
  }
}

TEST_F(OnReturnTest, ByDefaultAReplacementIsASpareUntilTheOriginalIsReadyAgain) {
  replace(std::nullopt);
  simulate_agents();
  returns("n1");
  is(1, Phase::Running);
  EXPECT_TRUE(plans_nothing());
  is(1, Phase::Backoff);
  EXPECT_TRUE(plans_nothing());
  is(1, Phase::Ready);
  EXPECT_EQ(stopped(), Ids{2});
}

TEST_F(OnReturnTest, AReplacementThatHasNeverServedStopsBesideAnUnreadyOriginal) {
  replace(std::nullopt);
  is(2, Phase::Running);
  returns("n1");
  is(1, Phase::Running);
  EXPECT_EQ(stopped(), Ids{2});
}

TEST_F(OnReturnTest, ByDefaultAnOriginalThatBecameReadyLaterStops) {
  nodes(2);
  now(PutWorkload{stateless("web")});
  turn();
  fails("n1");
  finish();
  wall += 1min;
  returns("n1");
  is(1, Phase::Ready);
  EXPECT_EQ(stopped(), Ids{1});
}

TEST_F(OnReturnTest, WorkLeavesANodeThatHasUsedHalfOfItsFlapBudget) {
  nodes(2);
  run(stateless("web"));
  for (std::uint32_t failures = 1; failures <= context.brakes.flaps / 2; ++failures) {
    EXPECT_EQ(where("web"), Names{"n1"}) << failures;
    wall += 10s;
    fails("n1");
    finish();
    returns("n1");
    finish();
  }
  EXPECT_EQ(where("web"), Names{"n2"});
}

TEST_F(OnReturnTest, NeitherInstanceStopsBeforeTheOtherIsReady) {
  replace(OnReturn::KeepOriginal);
  simulate_agents();
  returns("n1");
  is(1, Phase::Running);
  EXPECT_TRUE(plans_nothing());
  is(1, Phase::Backoff);
  EXPECT_EQ(stopped(), Ids{1});
  replace(OnReturn::BestScore);
  returns("n1");
  EXPECT_TRUE(plans_nothing());
}

TEST_F(OnReturnTest, TheBestScoreIsThatOfTheNodeWithLessReserved) {
  replace(OnReturn::BestScore);
  run(stateless("other"));
  returns("n1");
  EXPECT_EQ(stopped(), Ids{2});
}

TEST_F(OnReturnTest, ARestartedInstanceIsNotTheLongestRunning) {
  replace(OnReturn::LongestRunning);
  simulate_agents();
  returns("n1");
  placement(1).status.restarts = 1;
  placement(1).status.at = wall;
  EXPECT_EQ(stopped(), Ids{1});
}

TEST_F(OnReturnTest, AnIndirectReplacementCountsAsAReplacement) {
  replace(OnReturn::KeepReplacement);
  up("n3");
  fails("n2");
  finish();
  returns("n1");
  EXPECT_EQ(stopped(), Ids{1});
}

struct PriorityTest : PlanTest {
  static WorkloadSpec ranked(const std::string& name, std::uint32_t priority,
                             std::uint32_t cpu_millis, const NodeName& node = "") {
    WorkloadSpec made = spec(name, 1);
    made.priority = priority;
    made.resources.cpu_millis = cpu_millis;
    if (!node.empty()) made.constraints = {{"node", true, node}};
    return made;
  }
};

TEST_F(PriorityTest, TheHigherPriorityIsPlacedFirst) {
  now(PutWorkload{ranked("a", 0, 100)});
  now(PutWorkload{ranked("b", 5, 100)});
  now(PutWorkload{ranked("c", 9, 100)});
  nodes(1, 100);
  EXPECT_EQ(finish(), Ids{});
  EXPECT_EQ(copies("c"), Ids{1});
}

TEST_F(PriorityTest, NoPreemptionWithFreeRoomAtEqualPriorityOrWithoutBenefit) {
  nodes(2, 100);
  run(ranked("low", 1, 100));
  run(ranked("high", 5, 100));
  run(ranked("equal", 1, 100));
  run(ranked("huge", 9, 101));
  now(ManageWorkload{"low", false});
  run(ranked("middle", 3, 100));
  EXPECT_EQ(copies("low"), Ids{1});
  EXPECT_EQ(copies("high"), Ids{2});
  EXPECT_EQ(state.unplaceable.size(), 3U);
}

TEST_F(PriorityTest, PreemptsTheLowestPriorityAndThenTheFewestInstances) {
  nodes(3, 400);
  run(ranked("middle", 3, 400, "n1"));
  for (const char* name : {"a", "b", "c", "d"}) run(ranked(name, 1, 100, "n2"));
  run(ranked("e", 1, 100, "n3"));
  run(ranked("large", 1, 200, "n3"));
  run(ranked("f", 1, 100, "n3"));
  now(PutWorkload{ranked("high", 5, 200)});
  const Ids large = copies("large");
  EXPECT_EQ(finish(), large);
  EXPECT_EQ(where("high"), Names{"n3"});
}

TEST_F(PriorityTest, NoVictimGetsTheRoomBackWhileAnotherIsStopping) {
  nodes(1, 200);
  run(ranked("a", 0, 100));
  run(ranked("b", 0, 100));
  now(PutWorkload{ranked("high", 5, 200)});
  EXPECT_EQ(stopped(), (Ids{1, 2}));
  EXPECT_FALSE(state.unplaceable.contains("high"));
  is(1, Phase::Stopped);
  EXPECT_TRUE(decided<PlaceInstance>().empty());
  EXPECT_TRUE(waits("high", "needs the room of instances that end on n1"));
  EXPECT_EQ(finish(), Ids{});
  EXPECT_EQ(copies("high"), Ids{3});
}

TEST_F(PriorityTest, RoomForSeveralInstancesIsMadeInOnePlanAndOnlyOnce) {
  for (const bool everywhere : {false, true}) {
    state = {};
    nodes(3);
    WorkloadSpec low = spec("low", 3);
    low.port = 80;
    run(low);
    WorkloadSpec high = ranked("high", 1, 100);
    high.port = 80;
    high.replicas = 2;
    high.on_every_node = everywhere;
    now(PutWorkload{high});
    EXPECT_EQ(stopped().size(), everywhere ? 3U : 2U);
    EXPECT_EQ(stopped(), Ids{});
    EXPECT_EQ(finish(), Ids{});
    EXPECT_EQ(copies("high").size(), everywhere ? 3U : 2U);
  }
}

TEST_F(PriorityTest, AnEqualPriorityDoesNotTakeTheRoomThatARolloutHasFreed) {
  nodes(1, 100);
  run(ranked("web", 0, 100));
  run(ranked("another", 0, 100));
  now(RestartWorkload{"web"});
  finish();
  EXPECT_EQ(copies("web"), Ids{2});
}

TEST_F(PriorityTest, RandomWorkloadsConvergeWithinNodeCapacity) {
  const auto drawn = [](Rng& rng, std::uint64_t below) {
    return static_cast<std::uint32_t>(rng.below(below));
  };
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    state = {};
    nodes(4, 600);
    for (int change = 0; change < 12; ++change) {
      WorkloadSpec one =
          ranked("w" + std::to_string(rng.below(7)), drawn(rng, 4), 100 + 100 * drawn(rng, 4));
      one.exclusive = rng.below(5) == 0;
      one.replicas = one.exclusive ? 1 : 1 + drawn(rng, 3);
      one.on_every_node = !one.exclusive && rng.below(8) == 0;
      one.port = static_cast<std::uint16_t>(rng.below(4));
      one.strategy = rng.below(2) == 0 ? Strategy::Spread : Strategy::Binpack;
      if (rng.below(4) == 0) one.anti_affinity = {"w" + std::to_string(rng.below(7))};
      run(one);
      std::map<NodeName, std::uint32_t> reserved;
      for (const auto& [id, placement] : state.placements) {
        ASSERT_LE(reserved[placement.node] += placement.resources.cpu_millis, 600U);
      }
    }
  }
}

using PlacementPreferencesTest = PlanTest;

TEST_F(PlacementPreferencesTest, AffinityAttractsInstancesButBlocksNone) {
  nodes(3, 200);
  WorkloadSpec db = spec("db", 1);
  db.constraints = {{"node", true, "n2"}};
  run(db);
  WorkloadSpec web = spec("web", 2);
  web.affinity = {{"workload", true, "db"}, {"node", false, "n1"}};
  run(web);
  EXPECT_EQ(node_of(2), "n2");
  EXPECT_EQ(node_of(3), "n3") << "n2 is full";
  EXPECT_TRUE(placement(3).reason.ends_with("meets 1 of 2 of affinity")) << placement(3).reason;
}

TEST_F(PlacementPreferencesTest, AntiAffinityHoldsBothWaysAndForItself) {
  nodes(3);
  WorkloadSpec db = spec("db", 2);
  db.anti_affinity = {"batch", "db"};
  run(db);
  run(spec("batch", 2));
  EXPECT_EQ(where("batch"), (Names{"n3", "n3"}));
  db.replicas = 3;
  run(db);
  EXPECT_EQ(where("db"), (Names{"n1", "n2"}));
  EXPECT_EQ(state.unplaceable.at("db")[2],
            "n3: instance 3 of batch is there, and antiAffinity keeps the two apart");
  now(StopWorkload{"batch"});
  finish();
  EXPECT_EQ(copies("db").size(), 3U) << "it is looked at again";
  now(RestartWorkload{"db"});
  EXPECT_EQ(finish().size(), 3U) << "its own old copies make room";
}

TEST_F(PlacementPreferencesTest, BinpackFillsOneNodeBeforeTheNext) {
  nodes(3, 300);
  run(spec("first", 1));
  WorkloadSpec web = spec("web", 4);
  web.strategy = Strategy::Binpack;
  run(web);
  EXPECT_EQ(where("web"), (Names{"n1", "n1", "n3", "n3"}));
}

TEST_F(PlacementPreferencesTest, AVolumeBindsAWorkloadToTheNodesThatHaveIt) {
  nodes(2);
  NodeInfo with = info("n2");
  with.volumes = {{"data", "/srv"}};
  now(NodeUp{with});
  WorkloadSpec db = spec("db", 1);
  db.host_volumes = {"data"};
  run(db);
  EXPECT_EQ(where("db"), Names{"n2"});
  fails("n2");
  finish();
  EXPECT_TRUE(state.unplaceable.at("db").at(0).starts_with("its data is on n2"));
  EXPECT_EQ(state.unplaceable.at("db").at(1), "n1: it does not have the volume data");
}

TEST_F(PlacementPreferencesTest, AfterWaitsForAReadyInstanceAnActiveMemberOrASuccess) {
  nodes(2);
  WorkloadSpec web = spec("web", 1);
  web.after = {"cache", "db", "migrate"};
  run(web);
  EXPECT_TRUE(waits("web", "after cache, which is not applied"));
  now(PutWorkload{spec("cache", 1)});
  turn();
  EXPECT_TRUE(waits("web", "after cache, which has no ready instance"));
  now(PutWorkload{group("db")});
  turn();
  simulate_agents();
  turn();
  EXPECT_TRUE(waits("web", "after db, which has no active instance"));
  WorkloadSpec migrate = spec("migrate", 1);
  migrate.restart.when = RestartWhen::Never;
  run(migrate);
  EXPECT_TRUE(waits("web", "after migrate, which has not succeeded"));
  EXPECT_EQ(copies("web"), Ids{});
  is(copies("migrate")[0], Phase::Done);
  finish();
  now(StopWorkload{"cache"});
  now(RestartWorkload{"web"});
  finish();
  EXPECT_EQ(ready("web"), 1U) << "what runs stays";
}

TEST_F(PlacementPreferencesTest, AfterAlsoAppliesOnEveryNode) {
  nodes(2);
  WorkloadSpec log = spec("log", 1);
  log.on_every_node = true;
  log.after = {"db"};
  run(log);
  EXPECT_EQ(copies("log"), Ids{});
  EXPECT_TRUE(waits("log", "after db"));
  run(spec("db", 1));
  EXPECT_EQ(copies("log").size(), 2U);
}

TEST_F(PlacementPreferencesTest, TheGroundsExplainWhyEachOtherNodeWasNotChosen) {
  nodes(7);
  up("n2", 50);
  fails("n3");
  WorkloadSpec other = spec("other", 1);
  other.constraints = {{"node", true, "n4"}};
  run(other);
  WorkloadSpec web = spec("web", 1);
  web.affinity = {{"node", false, "n7"}};
  run(web);
  web.replicas = 2;
  now(PutWorkload{web});
  const auto placed = decided<PlaceInstance>();
  ASSERT_EQ(placed.size(), 1U);
  EXPECT_EQ(placed[0].node, "n5");
  EXPECT_EQ(placed[0].grounds, (Names{"n2: cpu: 100m wanted, 0m of 50m are reserved",
                                      "n6: equally good, but a tie is decided by name",
                                      "n7: affinity node != n7 is not met",
                                      "n1: more instances are near: 1 in its zone, 1 on it",
                                      "n4: more is reserved: 2 %", "n3: it is failed"}));
}

TEST_F(PlacementPreferencesTest, MostInstancesOfALargeDeploymentNameOnlyTheNextBestNode) {
  nodes(100);
  fails("n7");
  now(PutWorkload{spec("api", 50)});
  now(PutWorkload{spec("web", 2)});
  const auto placed = only<PlaceInstance>(plan(state, wall).commands);
  ASSERT_EQ(placed.size(), 52U);
  EXPECT_EQ(placed[31].grounds.size(), 9U);
  ASSERT_EQ(placed[32].grounds.size(), 2U);
  EXPECT_FALSE(placed[32].grounds[0].starts_with("n7:")) << placed[32].grounds[0];
  EXPECT_EQ(placed[32].grounds[1], "and 98 more");
  EXPECT_EQ(placed[50].grounds.size(), 9U) << "the first instance of each workload has them all";
}

TEST_F(PlacementPreferencesTest, TheGroundsAreBounded) {
  nodes(1000);
  fails("n7");
  now(PutWorkload{spec("web", 1)});
  const Names grounds = only<PlaceInstance>(plan(state, wall).commands).at(0).grounds;
  ASSERT_EQ(grounds.size(), 9U);
  EXPECT_EQ(grounds[7], "n7: it is failed");
  EXPECT_EQ(grounds[8], "and 991 more");
}

}  // namespace
}  // namespace muster::failover
