// Tests that rollouts proceed, fail and are rolled back as docs/ROLLOUTS.md describes.
#include "failover/placement/instances.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct RolloutTest : PlanTest {
  WorkloadSpec web = spec("web", 4);

  void SetUp() override {
    waits_min_ready = false;
    nodes(3);
    web.update.emplace();
  }
  void change(const std::string& to) {
    web.command = {to};
    now(PutWorkload{web});
  }
  void begin() {
    run(web);
    change("two");
  }
  const WorkloadRecord& record() { return state.workloads.at("web"); }
  RolloutState roll() { return state_of(record().roll); }
  Ids running(const std::string& command) {
    Ids ids;
    for (const InstanceId id : copies("web")) {
      if (spec_of(record(), state.placements.at(id).revision).command.front() == command)
        ids.push_back(id);
    }
    return ids;
  }
  void plan_all() {  // no instance becomes ready
    for (int round = 0; round < 20 && !plans_nothing(); ++round) {
      for (const InstanceId id : copies("web", Wanted::Stop)) is(id, Phase::Stopped);
    }
  }
  void after(Duration time) {
    wall += std::chrono::duration_cast<std::chrono::milliseconds>(time);
    finish();
  }
  void roll_on() {
    for (int round = 0; round < 50 && record().roll.open(); ++round) after(10s);
  }
  void crashes(InstanceId id, std::uint32_t restarts = 3) {
    placement(id).status.restarts = restarts;
    is(id, Phase::Backoff);
    plan_all();
  }
};

TEST_F(RolloutTest, SurgeRoundsUpAndUnavailableDown) {
  web.update->max_unavailable = Portion{25, true};
  EXPECT_EQ(budget_of(web, 5).surge, 2U);
  EXPECT_EQ(budget_of(web, 7).unavailable, 1U);
  EXPECT_EQ(budget_of(web, 3).unavailable, 0U);
  web.update->max_surge = {0};
  EXPECT_EQ(budget_of(web, 3).unavailable, 1U) << "both came to 0";
  web.update.reset();
  EXPECT_EQ(budget_of(web, 100).unavailable, 0U);
  web.on_every_node = true;
  EXPECT_EQ(budget_of(web, 29).unavailable, 2U);
  EXPECT_EQ(budget_of(web, 3).unavailable, 1U);
}

TEST_F(RolloutTest, ACanaryIsHealthyAfterTenSecondsByTheCoordinatorsClock) {
  begin();
  finish();
  EXPECT_EQ(last.again, wall + 10s);
  after(9999ms);
  EXPECT_EQ(running("two").size(), 1U);
  EXPECT_EQ(running("/bin/web").size(), 4U);
  after(1ms);
  EXPECT_EQ(running("two").size(), 2U);
  EXPECT_EQ(running("/bin/web").size(), 3U);
  roll_on();
  EXPECT_EQ(running("two").size(), 4U);
  EXPECT_EQ(roll(), RolloutState::Done);
  EXPECT_EQ(last.again, WallTime{});
  EXPECT_TRUE(record().former.empty());
}

TEST_F(RolloutTest, ARestartResetsMinReadyButANewCoordinatorDoesNot) {
  begin();
  finish();
  after(6s);
  crashes(running("two").front(), 1);
  finish();
  after(6s);
  context.began = wall;
  after(3s);
  EXPECT_EQ(record().roll.stage, Stage::Canary);
  after(1s);
  EXPECT_EQ(record().roll.stage, Stage::All);
}

TEST_F(RolloutTest, AnInstanceThatHasCrashedMustOutliveThatRun) {
  begin();
  finish();
  InstanceStatus& status = placement(5).status;
  status.first_served_at = wall - 25s;
  status.failures.emplace().gaps = {{wall, wall}};
  crashes(5, 1);
  finish();
  after(49s);
  EXPECT_EQ(record().roll.stage, Stage::Canary);
  after(1s);
  EXPECT_EQ(record().roll.stage, Stage::All);
}

TEST_F(RolloutTest, TheThirdFailureRollsBackBeforeItsBackoffAndQuotesTheProgram) {
  web = without_healing(web);
  begin();
  finish();
  placement(5).status.next_start = wall + 40s;
  placement(5).status.failures.emplace().output = "unknown key foo\nsee --help";
  crashes(5, 2);
  EXPECT_EQ(roll(), RolloutState::Reverted);
  EXPECT_NE(record().roll.why.find("unknown key foo | see --help"), std::string::npos);
}

TEST_F(RolloutTest, TheDeadlineRunsEvenIfNoNodeFits) {
  run(web);
  web.constraints = {{"zone", true, "none"}};
  change("two");
  after(599s);
  EXPECT_EQ(roll(), RolloutState::Rolling);
  after(1s);
  EXPECT_EQ(roll(), RolloutState::Reverted);
  EXPECT_EQ(copies("web"), (Ids{1, 2, 3, 4}));
}

TEST_F(RolloutTest, TheDeadlineIsSuspendedUntilPromotionAndThenRestarts) {
  web = without_healing(web);
  web.update->promote = Promotion::Manual;
  begin();
  finish();
  EXPECT_FALSE(put(SteerRollout{"web", RolloutOrder::Promote}));
  after(10s);
  after(24h);
  EXPECT_EQ(roll(), RolloutState::AwaitsPromotion);
  now(SteerRollout{"web", RolloutOrder::Promote});
  wall += 599s;
  plan_all();
  EXPECT_EQ(roll(), RolloutState::Rolling);
  wall += 1s;
  plan_all();
  EXPECT_EQ(roll(), RolloutState::Reverting);
}

TEST_F(RolloutTest, ThreeRestartsRollBackKeepTheOldInstancesAndBlockTheSpec) {
  web = without_healing(web);
  begin();
  finish();
  crashes(5, 2);
  EXPECT_EQ(roll(), RolloutState::Rolling);
  crashes(5);
  EXPECT_EQ(roll(), RolloutState::Reverted);
  EXPECT_EQ(copies("web"), (Ids{1, 2, 3, 4}));
  web.replicas = 5;
  EXPECT_EQ(put(PutWorkload{web}).error().code, Code::Conflict);
  EXPECT_TRUE(put(PutWorkload{web, "", true}));
  EXPECT_EQ(roll(), RolloutState::Rolling);
}

TEST_F(RolloutTest, AfterThreeRestartsAnotherNodeIsTriedBeforeTheRollback) {
  begin();
  finish();
  const NodeName first = placement(5).node;
  crashes(5);
  ASSERT_EQ(roll(), RolloutState::Rolling);
  EXPECT_NE(placement(6).node, first);
  crashes(6);
  EXPECT_EQ(roll(), RolloutState::Reverted);
}

TEST_F(RolloutTest, ARollbackIsNeverRolledBack) {
  web = without_healing(web);
  begin();
  finish();
  after(10s);
  crashes(6);
  ASSERT_EQ(roll(), RolloutState::Reverting);
  crashes(running("/bin/web").back());
  EXPECT_EQ(roll(), RolloutState::Failed);
  EXPECT_EQ(record().revision, 3U);
}

TEST_F(RolloutTest, ALostInstanceIsReplacedWithTheStableRevision) {
  begin();
  plan_all();
  fails(node_of(5) == "n1" ? "n2" : "n1");
  plan_all();
  EXPECT_EQ(running("two").size(), 1U);
  EXPECT_EQ(running("/bin/web").size(), 4U);
}

TEST_F(RolloutTest, OneRefusingNodeIsSkippedAndTwoFailTheRollout) {
  begin();
  plan_all();
  const NodeName first = node_of(5);
  is(5, Phase::Refused);
  plan_all();
  ASSERT_EQ(running("two"), Ids{6});
  EXPECT_NE(node_of(6), first);
  is(6, Phase::Refused);
  plan_all();
  EXPECT_EQ(roll(), RolloutState::Reverted);
}

TEST_F(RolloutTest, OneInstanceAtATimeMakesRoomUnlessThatIsForbidden) {
  web.replicas = 3;
  web.port = 80;
  web.update->make_room = false;
  begin();
  finish();
  EXPECT_EQ(copies("web"), (Ids{1, 2, 3}));
  web.update->make_room = true;
  change("two");
  for (std::size_t fresh = 1; fresh <= 3; ++fresh, after(10s)) {
    finish();
    EXPECT_EQ(running("two").size(), fresh);
    EXPECT_EQ(copies("web").size(), 3U);
  }
  EXPECT_EQ(roll(), RolloutState::Done);
}

TEST_F(RolloutTest, ANewSpecTakesOverAndReplacesTheUnfinishedRevisionFirst) {
  begin();
  finish();
  after(10s);
  change("three");
  finish();
  after(10s);
  EXPECT_EQ(running("two"), Ids{});
  EXPECT_EQ(running("/bin/web").size(), 3U);
  EXPECT_EQ(record().roll.stable, 1U);
}

TEST_F(RolloutTest, TenRevisionsAreKeptAndTheStableOneAmongThem) {
  begin();
  for (int i = 0; i < 15; ++i) change(std::to_string(i));
  EXPECT_EQ(state.revisions.at("web").past.size(), 9U);
  now(SteerRollout{"web", RolloutOrder::Revert});
  EXPECT_EQ(record().roll.rollback_to, 1U);
}

TEST_F(RolloutTest, AViolatedGateFailsTheRolloutAndMissingDataPausesIt) {
  ReadingTable readings;
  context.readings = &readings;
  const Measure errors{MeasureKind::Metric, "errors_total", "/metrics", 80};
  web.update->gates = {{errors, {}, kMillion}};
  begin();
  finish();
  after(19s);
  EXPECT_EQ(record().roll.stage, Stage::Canary);
  EXPECT_EQ(roll(), RolloutState::Rolling);
  after(1s);
  EXPECT_EQ(record().roll.pause, Pause::NoData);
  now(SteerRollout{"web", RolloutOrder::Resume});
  readings.put({5, errors, kMillion}, {});
  finish();
  EXPECT_EQ(record().roll.stage, Stage::All);
  readings.put({5, errors, kMillion + 1}, {});
  finish();
  EXPECT_EQ(record().roll.rollback_to, 1U);
}

TEST_F(RolloutTest, SettingTheClockNeitherFailsTheRolloutNorMakesAnInstanceHealthy) {
  begin();
  finish();
  for (const auto by : {120min, -150min}) {
    context.began = wall += by;
    context.clock_set = true;
    after(9s);
    EXPECT_EQ(record().roll.stage, Stage::Canary);
  }
  after(1s);
  EXPECT_EQ(record().roll.stage, Stage::All);
}

TEST_F(RolloutTest, AnExclusiveInstanceStopsFirstAndReturnsInARollback) {
  web = without_healing(exclusive("web"));
  begin();
  turn();
  EXPECT_EQ(copies("web"), Ids{2});
  crashes(2);
  roll_on();
  EXPECT_EQ(roll(), RolloutState::Reverted);
  EXPECT_EQ(running("/bin/web"), Ids{3});
}

TEST_F(RolloutTest, TheActiveMemberHandsOverOnlyToAHealthyMember) {
  web = group("web");
  begin();
  const InstanceId first = active();
  finish();
  after(9s);
  EXPECT_EQ(active(), first);
  roll_on();
  EXPECT_EQ(active(), 3U);
  EXPECT_EQ(running("two").size(), 2U);
}

TEST_F(RolloutTest, OnEveryNodeARefusingNodeGetsTheOldRevisionAndBlocksNoOther) {
  web.on_every_node = true;
  begin();
  plan_all();
  wall += 1s;
  is(4, Phase::Refused);
  plan_all();
  EXPECT_EQ(running("two"), Ids{}) << "until the old one is ready again";
  finish();
  after(10s);
  EXPECT_EQ(running("two").size(), 2U);
  after(10s);
  EXPECT_EQ(roll(), RolloutState::Done);
}

TEST_F(RolloutTest, OnEveryNodeNoRevisionIsPromotedWhileAllNodesAreDown) {
  web.on_every_node = true;
  begin();
  plan_all();
  for (const char* name : {"n1", "n2", "n3"}) fails(name);
  plan_all();
  EXPECT_EQ(record().roll.stage, Stage::Canary);
  EXPECT_TRUE(record().roll.open());
  for (const char* name : {"n1", "n2", "n3"}) returns(name);
  roll_on();
  EXPECT_EQ(roll(), RolloutState::Done);
}

TEST_F(RolloutTest, OnEveryNodeNoInstanceStopsIfItsSuccessorWouldNotFit) {
  web.on_every_node = true;
  web.update->canary = 0;
  run(web);
  web.resources.cpu_millis = 5000;
  change("two");
  finish();
  after(10min);
  EXPECT_EQ(copies("web"), (Ids{1, 2, 3}));
  EXPECT_EQ(roll(), RolloutState::Reverted);
}

TEST_F(RolloutTest, OnEveryNodeNeitherABrokenNodeNorACordonedCanaryHoldsUpOthers) {
  web.on_every_node = true;
  run(web);
  is(1, Phase::Running);
  change("two");
  plan_all();
  now(MaintainNode{node_of(4), Maintenance::Cordoned});
  EXPECT_TRUE(plans_nothing());
  for (const InstanceId id : {4U, 5U}) {
    is(id, Phase::Ready);
    wall += 10s;
    plan_all();
  }
  EXPECT_EQ(roll(), RolloutState::Done);
}

TEST_F(RolloutTest, NoInstanceStopsForACanaryThatFitsNowhere) {
  web.update->max_unavailable = Portion{1};
  run(web);
  web.resources.cpu_millis = 5000;
  change("two");
  EXPECT_EQ(finish(), Ids{});
  EXPECT_TRUE(state.unplaceable.contains("web"));
}

TEST_F(RolloutTest, ResumingRetriesAGivenUpInstance) {
  web.update->on_failure = OnFailure::Pause;
  web.restart.attempts = 1;
  begin();
  plan_all();
  placement(5).status.failed = true;
  is(5, Phase::Done);
  plan_all();
  ASSERT_EQ(roll(), RolloutState::Failed);
  now(SteerRollout{"web", RolloutOrder::Resume});
  roll_on();
  EXPECT_EQ(roll(), RolloutState::Done);
}

TEST_F(RolloutTest, WaitsWhileScaledToZeroAndThenSpreadsTheStableInstances) {
  begin();
  plan_all();
  now(ScaleWorkload{"web", 0});
  plan_all();
  after(1h);
  now(ScaleWorkload{"web", 6});
  plan_all();
  EXPECT_EQ(running("two").size(), 1U);
  std::map<NodeName, int> stable;
  for (const InstanceId id : running("/bin/web")) ++stable[node_of(id)];
  EXPECT_EQ(stable, (std::map<NodeName, int>{{"n1", 2}, {"n2", 2}, {"n3", 2}}));
}

TEST_F(RolloutTest, TheNewMemberOfAPairThatCannotBeMadeActiveFailsTheRollout) {
  web = group("web");
  begin();
  finish();
  placement(3).failed_promotions = 1;
  after(10s);
  finish();
  EXPECT_EQ(record().roll.rollback_to, 1U);
}

TEST_F(RolloutTest, MembersThatCannotBeMadeActiveFailTheRollout) {
  web = group("web");
  web.update.emplace().make_room = false;
  begin();
  finish();
  placement(3).failed_promotions = 1;
  after(10s);
  placement(4).failed_promotions = 1;
  finish();
  EXPECT_EQ(record().roll.rollback_to, 1U);
}

TEST_F(RolloutTest, OnEveryNodeAnOldInstanceStaysOnANoScheduleNode) {
  web.on_every_node = true;
  run(web);
  now(MarkNode{"n2", {}, {{"gpu"}}});
  change("two");
  roll_on();
  EXPECT_EQ(roll(), RolloutState::Done);
  EXPECT_EQ(running("/bin/web"), Ids{2});
}

TEST_F(RolloutTest, TheAutoscaledCountIsIndependentOfRevisions) {
  web.scale = ScaleSpec{2, 20, {{{}, 80 * kMillion}}};
  run(web);
  now(Autoscale{"web", 4, 9, "load"});
  EXPECT_EQ(record().revision, 1U);
  change("two");
  now(SteerRollout{"web", RolloutOrder::Revert});
  EXPECT_EQ(record().replicas(), 9U);
  now(ScaleWorkload{"web", 1});
  EXPECT_FALSE(put(Autoscale{"web", 1, 2, "load"}));
  now(ScaleWorkload{"web"});
  EXPECT_EQ(record().replicas(), 2U);
  web.scale.reset();
  change("/bin/web");
  EXPECT_EQ(record().replicas(), 4U);
}

TEST_F(RolloutTest, ALabelOrNoExecuteMovesInstancesButNoScheduleDoesNot) {
  web.replicas = 1;
  web.data = DataKind::None;
  web.constraints = {{"disk", false, "hdd"}};
  run(web);
  now(MarkNode{"n1", {}, {{"gpu"}}});
  EXPECT_TRUE(plans_nothing());
  now(MarkNode{"n1", {{"disk", "hdd"}}});
  EXPECT_EQ(stopped(), Ids{});
  EXPECT_EQ(finish(), Ids{1});
  now(MarkNode{"n2", {}, {{"gpu", "", TaintEffect::NoExecute}}});
  finish();
  EXPECT_EQ(where("web"), Names{"n3"});
  up("n1");
  EXPECT_EQ(state.nodes.at("n1").info.labels.at("disk"), "hdd");
  EXPECT_TRUE(admit(state, {info("n1"), {}}).empty());
}

TEST_F(RolloutTest, ARebalanceFillsANewNodeAndASecondOneMovesNothing) {
  nodes(10);
  for (std::uint32_t i = 0; i < 30; ++i) {
    WorkloadSpec one = spec("w" + std::to_string(i), 1 + i % 7);
    one.resources.cpu_millis = 100 + 50 * (i % 6);
    run(one);
  }
  up("n11");
  for (const bool first : {true, false}) {
    now(Rebalance{});
    std::size_t moves = 0;
    for (int i = 0; i < 10 && state.rebalancing; ++i) moves += finish().size();
    EXPECT_EQ(moves != 0, first);
  }
  std::map<NodeName, std::uint32_t> reserved;
  for (const auto& [id, placement] : state.placements)
    reserved[placement.node] += placement.resources.cpu_millis;
  for (const auto& [node, millis] : reserved) EXPECT_NEAR(millis, reserved["n11"], 200) << node;
}

}  // namespace
}  // namespace muster::failover
