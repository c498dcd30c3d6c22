// Tests where exclusive instances and the members of groups are placed, and in which order they are
// stopped.
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

using ExclusivePlanTest = PlanTest;

TEST_F(ExclusivePlanTest, TheSuccessorIsPlacedAtOnceWhateverMakesTheInstanceMove) {
  const std::vector<CommandBody> disruptions{NodeFailed{"n1", ""}, NodeCutOff{"n1"},
                                             NodeShutdownNotice{"n1", {}},
                                             MaintainNode{"n1", Maintenance::Draining, 5min}};
  for (const CommandBody& disruption : disruptions) {
    state = {};
    nodes(2);
    run(exclusive("db"));
    now(disruption);
    const auto placed = decided<PlaceInstance>();
    ASSERT_EQ(placed.size(), 1U);
    EXPECT_EQ(placed[0].node, "n2");
    EXPECT_EQ(placed[0].replaces, 1U);
    EXPECT_EQ(last.commands.size(), 1U) << "the same command stops the other";
    EXPECT_EQ(placement(1).wanted, Wanted::Stop);
    finish();
    EXPECT_TRUE(last.waits.empty()) << last.waits["db"];
  }
}

TEST_F(ExclusivePlanTest, InstancesWithoutALeaseStayOnANodeThatIsCutOff) {
  nodes(2);
  run(spec("web", 1));
  now(NodeCutOff{"n1"});
  EXPECT_TRUE(plans_nothing());
}

TEST_F(ExclusivePlanTest, ANewRevisionStaysOnTheNode) {
  nodes(2);
  run(exclusive("db"));
  now(RestartWorkload{"db"});
  turn();
  EXPECT_EQ(copies("db"), Ids{2});
  EXPECT_EQ(where("db"), Names{"n1"}) << "though less is reserved on n2";
}

TEST_F(ExclusivePlanTest, TheOldInstanceStopsFirstIfItHoldsThePort) {
  up("n2");
  WorkloadSpec db = exclusive("db");
  db.port = 5432;
  run(db);
  up("n1");
  now(RestartWorkload{"db"});
  EXPECT_EQ(stopped(), Ids{1});
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("db", "needs the room of one that ends"));
  finish();
  EXPECT_EQ(where("db"), Names{"n2"});
}

TEST_F(ExclusivePlanTest, WithoutANodeForTheSuccessorTheInstanceStays) {
  nodes(1);
  WorkloadSpec db = exclusive("db");
  run(db);
  now(NodeCutOff{"n1"});
  EXPECT_EQ(stopped(), Ids{});
  now(NodeCutOff{"n1", false});
  db.resources.cpu_millis = 5000;
  run(db);
  EXPECT_EQ(copies("db"), Ids{1});
  EXPECT_TRUE(state.unplaceable.contains("db"));
}

TEST_F(ExclusivePlanTest, ReachableInstancesWithoutALeaseStopBeforeTheExclusiveOneStarts) {
  nodes(4);
  run(spec("db", 3));
  fails("n2");
  now(NodeCutOff{"n3"});
  now(PutWorkload{exclusive("db")});
  EXPECT_EQ(stopped(), (Ids{1, 3}));
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("db", "when instance 1 on n1 has ended"));
  is(1, Phase::Stopped);
  EXPECT_EQ(decided<PlaceInstance>().size(), 1U);
  EXPECT_EQ(placement(2).wanted, Wanted::Stop);
}

TEST_F(ExclusivePlanTest, AStoppedInstanceThatIsStillOnRecordDoesNotBlockItsSuccessor) {
  nodes(1);
  WorkloadSpec db = exclusive("db");
  db.port = 5432;
  run(db);
  now(RestartWorkload{"db"});
  turn();
  is(1, Phase::Stopped);
  for (int round = 0; round < 3; ++round) {
    for (const PlaceInstance& one : only<PlaceInstance>(plan(state, wall).commands)) now(one);
  }
  EXPECT_EQ(copies("db"), Ids{2});
}

using GroupPlanTest = PlanTest;

TEST_F(GroupPlanTest, MembersShareNoNodeAndOneIsMadeActiveWhenItIsReady) {
  nodes(2);
  now(PutWorkload{without_healing(group("db", 2))});
  EXPECT_TRUE(decided<Activate>().empty());
  EXPECT_EQ(where("db"), (Names{"n1", "n2"}));
  EXPECT_EQ(state.unplaceable.at("db")[0],
            "n1: instance 1 of db is there, and the members of a group share no node");
  EXPECT_TRUE(waits("db", "no instance is ready to be made active"));
  is(2, Phase::Ready);
  EXPECT_EQ(turn().again, wall + 10s) << "instance 1 is first in line";
  wall += 10s;
  turn();
  EXPECT_EQ(active(), 2U);
  EXPECT_TRUE(waits("db", "instance 2 on n2 is being made active"));
}

TEST_F(GroupPlanTest, TheLossOfTheActiveMemberIsOneSetback) {
  for (const CommandBody& disruption :
       std::vector<CommandBody>{NodeFailed{"n1", ""}, NodeCutOff{"n1"}}) {
    state = {};
    nodes(3);
    run(group("db"));
    now(disruption);
    turn();
    EXPECT_EQ(active(), 2U);
    finish();
    EXPECT_EQ(where("db"), (Names{"n2", "n3"}));
    EXPECT_EQ(state.workloads.at("db").setbacks.size(), 1U);
    EXPECT_TRUE(last.waits.empty()) << last.waits["db"];
  }
}

TEST_F(GroupPlanTest, ARestartCompletesOnAnyNumberOfNodesAndStopsNoActiveMember) {
  for (std::uint32_t standbys = 1; standbys <= 3; ++standbys) {
    for (std::uint32_t spare = 0; spare <= 4; ++spare) {
      state = {};
      nodes(static_cast<int>(standbys + 1 + spare));
      run(group("db", standbys));
      now(RestartWorkload{"db"});
      const Ids ended = finish();
      ASSERT_EQ(ended.size(), standbys + 1);
      EXPECT_EQ(ended.back(), 1U) << "standbys first";
      EXPECT_TRUE(all_current("db"));
      EXPECT_TRUE(last.waits.empty()) << last.waits["db"];
    }
  }
}

TEST_F(GroupPlanTest, TheFormerActiveMemberStaysUntilTheNextOneHasProvedItself) {
  nodes(2);
  run(group("db"));
  now(RestartWorkload{"db"});
  EXPECT_EQ(stopped(), Ids{2});
  simulate_agents();
  turn();
  simulate_agents();
  ASSERT_TRUE(prove());
  for (int round = 0; round < 3 && active() == 1; ++round) EXPECT_EQ(stopped(), Ids{});
  ASSERT_EQ(active(), 3U);
  is(1, Phase::Ready);
  is(3, Phase::Ready, Standing::Promoting);
  EXPECT_TRUE(plans_nothing());
  is(3, Phase::Ready, Standing::Unfit);
  EXPECT_EQ(stopped(), Ids{});
  EXPECT_EQ(active(), 1U);
  finish();
  EXPECT_EQ(active(), 1U);
  EXPECT_EQ(state.workloads.at("db").roll.rollback_to, 1U);
}

TEST_F(GroupPlanTest, ARollbackWhoseMembersCannotBePromotedPausesBeforeItsDeadline) {
  nodes(6);
  WorkloadSpec db = group("db", 2);
  run(db);
  db.command.emplace_back("--newer");
  run(db);
  const InstanceId old = active();
  now(SteerRollout{"db", RolloutOrder::Revert});
  const auto roll = [&] { return state.workloads.at("db").roll; };
  for (int round = 0; round < 40 && roll().pause == Pause::No; ++round) {
    turn();
    if (const InstanceId chosen = active(); chosen != old) {
      is(old, Phase::Ready);
      is(chosen, Phase::Ready, Standing::Unfit);
      turn();
      is(chosen, Phase::Ready);
    }
    simulate_agents();
    prove();
  }
  EXPECT_EQ(roll().pause, Pause::Failed);
  EXPECT_NE(roll().why.find("could not be made active"), std::string::npos) << roll().why;
  EXPECT_EQ(active(), old);
}

TEST_F(GroupPlanTest, ANewSpecRollsOutWhileAnUnprovenMemberOfThePreviousOneIsActive) {
  nodes(4);
  WorkloadSpec db = group("db");
  run(db);
  db.command.emplace_back("--newer");
  now(PutWorkload{db});
  while (state.next_instance == 3 && !plans_nothing()) simulate_agents();
  now(SwitchOver{"db", node_of(3)});
  simulate_agents();
  ASSERT_EQ(active(), 3U);
  ASSERT_NE(placement(3).rollout_health, RolloutHealth::Healthy);
  db.command.emplace_back("--newest");
  run(db);
  EXPECT_TRUE(all_current("db"));
  EXPECT_TRUE(last.waits.empty()) << last.waits["db"];
}

TEST_F(GroupPlanTest, ThePreferredNodeHasAMemberAlsoAfterARestart) {
  nodes(6);
  WorkloadSpec db = group("db");
  db.group->prefer = "n5";
  db.group->failback = true;
  run(db);
  EXPECT_EQ(node_of(active()), "n5");
  now(RestartWorkload{"db"});
  finish();
  EXPECT_TRUE(all_current("db"));
  EXPECT_EQ(node_of(active()), "n5");
}

TEST_F(GroupPlanTest, TheFirstActiveMemberIsNotWhicheverIsReadyFirst) {
  nodes(2);
  now(PutWorkload{group("db")});
  turn();
  is(2, Phase::Ready);
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("db", "instance 1 on n1, which is first in line, starts"));
  is(1, Phase::Backoff);
  turn();
  EXPECT_EQ(active(), 2U);
}

TEST_F(GroupPlanTest, InADrainTheActiveMemberHandsOverAtOnce) {
  nodes(3);
  run(group("db"));
  drain("n1");
  const auto activated = decided<Activate>();
  ASSERT_EQ(activated.size(), 1U);
  EXPECT_EQ(activated[0].instance, 2U);
  EXPECT_FALSE(activated[0].forced);
  EXPECT_EQ(finish(), Ids{1});
  EXPECT_EQ(where("db"), Names{"n2"}) << "its data is on n1";
}

TEST_F(GroupPlanTest, ScalingDownKeepsTheActiveMemberUnlessItScalesToZero) {
  nodes(3);
  run(group("db", 2));
  now(SwitchOver{"db", "n3"});
  WorkloadSpec db = group("db", 1);
  run(db);
  EXPECT_EQ(copies("db"), (Ids{1, 3}));
  db.replicas = 0;
  db.env = {{"V", "2"}};
  now(PutWorkload{db});
  Ids ended = stopped();
  for (const InstanceId id : stopped()) ended.push_back(id);
  std::ranges::sort(ended);
  EXPECT_EQ(ended, (Ids{1, 3}));
}

TEST_F(GroupPlanTest, TheOnlyInstanceWithAFloatingIpStopsWithoutWaiting) {
  for (const bool everywhere : {false, true}) {
    state = {};
    nodes(1);
    WorkloadSpec web = spec("web", 1);
    web.port = 80;
    web.on_every_node = everywhere;
    web.floating_address = {"192.0.2.5/24", "eth0"};
    run(web);
    now(RestartWorkload{"web"});
    EXPECT_EQ(stopped(), Ids{1});
    finish();
    EXPECT_EQ(active(), 2U);
  }
}

TEST_F(GroupPlanTest, OnEveryNodeTheAddressMovesBeforeItsInstanceStops) {
  nodes(3);
  WorkloadSpec web = spec("web", 1);
  web.on_every_node = true;
  web.floating_address = {"192.0.2.5/24", "eth0"};
  run(web);
  ASSERT_EQ(active(), 1U);
  now(RestartWorkload{"web"});
  EXPECT_EQ(finish().size(), 3U);
  EXPECT_TRUE(all_current("web"));
  const NodeName holder = node_of(active());
  drain(holder);
  EXPECT_EQ(finish(), Ids{});
  EXPECT_NE(node_of(active()), holder);
}

}  // namespace
}  // namespace muster::failover
