// Tests exclusive workloads, groups and floating IPs in a cluster of production Nodes, in virtual
// time. World itself checks that nothing runs twice. These tests check how soon work moves, and
// when it must not move.
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "base/model/instance_index.h"
#include "leased_fixture.h"

namespace muster::sim {
namespace {

TEST_F(Leased, AnExclusiveInstanceMovesWithinItsLeaseWhateverHappensToItsNode) {
  for (int fault = 0; fault < 5; ++fault) {
    form();
    run(exclusive());
    const NodeName node = serving();
    if (fault == 0) world->power_off(node);
    if (fault == 1) world->kill_agent(node);
    if (fault == 2) world->freeze(node);
    if (fault == 3) world->partition({node});
    for (const char* master : {"n1", "n2", "n3"}) {
      if (fault == 4) world->cut(node, master);  // gossip detects no failure
    }
    EXPECT_TRUE(moves_from(node, 2600ms)) << fault;
    EXPECT_EQ(world->violation(), "") << fault;
  }
}

TEST_F(Leased, AHolderThatLosesOnlyItsLinkToTheCoordinatorStays) {
  for (const WorkloadSpec& spec : {exclusive(), group()}) {
    form();
    run(spec);
    const NodeName node = serving();
    const NodeName coordinator = world->coordinator();
    const std::int64_t pid = pid_on(node);
    world->cut(node, coordinator);
    world->cut(coordinator, node);
    EXPECT_FALSE(moves_from(node, 20s));
    EXPECT_EQ(serving(), node);
    EXPECT_EQ(pid_on(node), pid);
    EXPECT_NE(world->coordinator(), coordinator);
  }
}

TEST_F(Leased, TwoNodesAndATiebreakerDoNotFailOverWhenTheirLinkBreaks) {
  WorldOptions options;
  options.nodes = 3;
  world = std::make_unique<World>(options, 1);
  world->configure("n3").info.takes_workloads = false;
  world->start_all();
  ASSERT_TRUE(
      world->run_until([&] { return world->state() && world->state()->nodes.size() == 3; }, 15s));
  WorkloadSpec pair = group();
  pair.replicas = 2;
  pair.group->standbys = 1;
  pair.group->prefer = "n1";
  world->change_masters("n3", rpc::MasterChange::Transfer, "n2");
  ASSERT_TRUE(world->run_until([&] { return world->coordinator() == "n2"; }, 5s));
  run(pair);
  world->cut("n1", "n2");
  world->cut("n2", "n1");
  EXPECT_FALSE(world->run_until([&] { return serving() != "n1"; }, 20s));
  EXPECT_EQ(world->coordinator(), "n3");
}

TEST_F(Leased, TheBrakeHoldsBackReplacementsButNoPromotion) {
  form(1, 7);
  WorkloadSpec pair = group();
  pair.replicas = 2;
  pair.group->standbys = 1;
  run(pair);
  WorkloadSpec web;
  web.name = "web";
  web.command = {"service"};
  web.replicas = 4;
  ASSERT_TRUE(ask(PutWorkload{web}));
  world->run_for(3s);
  const NodeName standby = placements_of(*world->state(), "db").back()->node;
  for (const char* node : {"n4", "n5", "n6", "n7"}) {
    if (node != standby) world->power_off(node);
  }
  EXPECT_TRUE(moves_from("n4", 3s));
  world->run_for(10s);
  EXPECT_TRUE(world->state()->brake);
  EXPECT_EQ(world->processes("web").size(), 1U);
}

TEST_F(Leased, ANewCoordinatorWaitsForTheLeasesOfItsPredecessor) {
  form();
  run(exclusive());
  const NodeName node = serving();
  const NodeName before = world->coordinator();
  world->power_off(node);
  world->power_off(before);
  ASSERT_TRUE(world->run_until([&] { return !world->coordinator().empty(); }, 5s));
  EXPECT_FALSE(moves_from(node, 2s));
  EXPECT_TRUE(moves_from(node, 500ms));
}

TEST_F(Leased, AFailureOfTheCoordinatorStopsNoInstance) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    form(seed);
    run(exclusive());
    const NodeName node = serving();
    const std::int64_t pid = pid_on(node);
    world->kill_node(world->coordinator());
    world->run_for(6s);
    EXPECT_EQ(pid_on(node), pid) << seed;
  }
}

TEST_F(Leased, ACoordinatorWithoutAQuorumRenewsNothing) {
  form();
  run(exclusive());
  const NodeName node = serving();
  world->partition({node, world->coordinator()});
  world->run_for(1850ms);
  EXPECT_NE(world->processes_on(node).at(pid_on(node)).paused_since, kNever);
  EXPECT_TRUE(moves_from(node, 3s));
}

TEST_F(Leased, LosingAllMastersAffectsOnlyLeasedInstances) {
  form();
  WorkloadSpec web;
  web.name = "web";
  web.command = {"web"};
  web.replicas = 3;
  ASSERT_TRUE(ask(PutWorkload{web}));
  run(exclusive());
  const NodeName node = serving();
  const auto pids = [&] {
    std::vector<std::int64_t> all;
    for (const Process& process : world->processes("web")) all.push_back(process.pid);
    return all;
  };
  const std::vector<std::int64_t> before = pids();
  for (const char* master : {"n1", "n2", "n3"}) world->power_off(master);
  world->run_for(2s);
  EXPECT_NE(world->processes("db").at(0).paused_since, kNever);
  EXPECT_TRUE(world->holders_of(kFloatingIp).empty());
  world->run_for(kDefaultMaxPause);
  EXPECT_TRUE(world->processes("db").empty());
  world->run_for(10min);
  for (const char* master : {"n1", "n2", "n3"}) world->start(master);
  EXPECT_TRUE(
      world->run_until([&] { return !serving().empty() && world->disagreement().empty(); }, 60s));
  EXPECT_EQ(serving(), node);
  EXPECT_EQ(before.size(), 3U);
  EXPECT_EQ(pids(), before);
}

TEST_F(Leased, MastersThatWereCutOffMoveNothingBecauseOfTheirStaleView) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    form(seed);
    WorkloadSpec web;
    web.name = "web";
    web.command = {"web"};
    web.replicas = 3;
    ASSERT_TRUE(ask(PutWorkload{web}));
    world->run_for(1s);
    for (const char* master : {"n1", "n2", "n3"}) world->partition({master});
    world->run_for(7s + 130ms * seed);
    world->heal();
    ASSERT_TRUE(world->run_until([&] { return world->disagreement().empty(); }, 30s));
    EXPECT_EQ(world->state()->next_instance, 4U) << seed;
    for (const EventRecord& event : world->state()->events)
      EXPECT_NE(event.kind, "brake-engaged") << seed;
  }
}

TEST_F(Leased, AMemberThatOnlyARestartDemotesIsNotCountedAsFailing) {
  form();
  WorkloadSpec spec = group();
  spec.group->demote.clear();
  spec.restart.initial = 1min;
  run(spec);
  for (const char* node : {"n5", "n4"}) {
    ASSERT_TRUE(ask(SwitchOver{"db", node}));
    EXPECT_TRUE(world->run_until([&] { return serving() == node; }, 1s));
    world->run_for(1s);
  }
  for (const auto& [id, placement] : world->state()->placements)
    EXPECT_EQ(placement.status.restarts, 0U);
}

TEST_F(Leased, AnAgentThatRestartsKeepsItsLeases) {
  for (const WorkloadSpec& spec : {exclusive(), group()}) {
    form();
    run(spec);
    const NodeName node = serving();
    const std::int64_t pid = pid_on(node);
    world->restart(node);
    ASSERT_TRUE(world->run_until([&] { return !world->alive(node); }, 1s));
    world->run_for(500ms);
    world->start(node);
    EXPECT_FALSE(world->run_until([&] { return serving() != node; }, 10s));
    EXPECT_EQ(pid_on(node), pid);
  }
}

TEST_F(Leased, AWallClockJumpStopsNoInstance) {
  form();
  run(exclusive());
  const NodeName node = serving();
  const std::int64_t pid = pid_on(node);
  for (const auto by : {1h, -2h}) {
    world->jump_wall_clock(node, by);
    world->jump_wall_clock(world->coordinator(), -by);
    world->run_for(12s);
  }
  EXPECT_EQ(pid_on(node), pid);
}

TEST_F(Leased, ADrainDoesNotWaitForTheLease) {
  for (const WorkloadSpec& spec : {exclusive(), group()}) {
    form();
    run(spec);
    const NodeName node = serving();
    ASSERT_TRUE(ask(MaintainNode{node, Maintenance::Draining, 1min}));
    EXPECT_TRUE(moves_from(node, 800ms));
  }
}

TEST_F(Leased, ALeaseShorterThanDetectionIsRefused) {
  WorldOptions options;
  options.swim.probe_interval = 1s;
  world = std::make_unique<World>(options, 1);
  world->start_all();
  ASSERT_TRUE(
      world->run_until([&] { return world->state() && world->state()->nodes.size() == 5; }, 30s));
  const auto refused = ask(PutWorkload{exclusive()});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().text.starts_with("lease: 2s is shorter than the 4s"))
      << refused.error().text;
}

TEST_F(Leased, AGroupFailsOverAndReturnsOnlyWhenAsked) {
  form();
  run(group());
  EXPECT_EQ(serving(), "n4");
  world->power_off("n4");
  ASSERT_TRUE(moves_from("n4", 2600ms));
  const NodeName next = serving();
  world->start("n4");
  ASSERT_TRUE(world->run_until([&] { return world->disagreement().empty(); }, 30s));
  world->run_for(10s);
  EXPECT_EQ(serving(), next);
  EXPECT_EQ(world->state()->workloads.at("db").setbacks.size(), 1U);

  const std::int64_t pid = pid_on(next);
  WorkloadSpec back = group();
  back.group->failback = true;
  ASSERT_TRUE(ask(PutWorkload{back}));
  EXPECT_TRUE(world->run_until([&] { return serving() == "n4"; }, 1s));
  EXPECT_EQ(pid_on(next), pid) << "it is demoted, not ended";
}

TEST_F(Leased, AHealthyCandidateIsChosenOverAFailingPreferredOne) {
  form();
  run(group("fails-on-n4"));
  const NodeName node = serving();
  EXPECT_NE(node, "n4");
  world->power_off(node);
  ASSERT_TRUE(moves_from(node, 2600ms));
  EXPECT_NE(serving(), "n4");
}

TEST_F(Leased, AGroupWhoseActiveProcessExitsDoesNotWaitForTheLease) {
  form();
  run(group());
  world->kill_process("n4", pid_on("n4"));
  EXPECT_TRUE(moves_from("n4", 500ms));
}

TEST_F(Leased, RestartingAGroupRestartsAllMembers) {
  form();
  run(group());
  const Instant asked = world->now();
  ASSERT_TRUE(ask(RestartWorkload{"db"}));
  // Each of the three members takes `minReady`, and the active one takes it again.
  EXPECT_TRUE(world->run_until([&] { return world->disagreement().empty(); }, 45s))
      << world->disagreement();
  for (const Process& process : world->processes("db")) EXPECT_GT(process.started, asked);
  EXPECT_TRUE(world->state()->workloads.at("db").setbacks.empty());
}

TEST_F(Leased, ACoordinatorThatIsDrainedOrLeavesHandsOverFirst) {
  form();
  const NodeName first = world->coordinator();
  ASSERT_TRUE(ask(MaintainNode{first, Maintenance::Draining, 1min}));
  ASSERT_TRUE(world->run_until(
      [&] { return !world->coordinator().empty() && world->coordinator() != first; }, 300ms));
  world->run_for(3s);
  const NodeName second = world->coordinator();
  world->leave(second);
  ASSERT_TRUE(world->run_until([&] { return !world->alive(second); }, 15s));
  EXPECT_NE(world->coordinator(), "");
  EXPECT_NE(world->coordinator(), first);
}

}  // namespace
}  // namespace muster::sim
