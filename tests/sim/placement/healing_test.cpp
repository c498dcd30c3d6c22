// Tests healing: an instance that is not ready in time gets a second instance on another node
// (docs/reference/failover.md). Checks the times and instance counts with default settings. Runs
// production Nodes in virtual time.
#include "healing_fixture.h"

namespace muster::sim {
namespace {

TEST_F(Heals, ACrashAfterAGoodRunCostsLittleMoreThanTheStart) {
  form({service("web")});
  crash_all();
  EXPECT_TRUE(is_served_within(1300ms));
  EXPECT_EQ(extra(), 0U);
}

TEST_F(Heals, AReplacementThatFailsBecauseOfItsNodeGetsASecondInstance) {
  for (const bool exclusive : {false, true}) {
    for (std::set<NodeName>* sick : {&crashing, &unready}) {
      const WorkloadSpec spec = on_n4(service("web"), exclusive);
      form({exclusive && sick == &unready ? movable(spec) : spec});
      sick->insert("n5");
      world->power_off("n4");
      EXPECT_TRUE(is_served_within(sick == &crashing ? 8s : 17s)) << exclusive;
      world->run_for(5s);
      EXPECT_EQ(nodes_of(), Nodes{"n6"});
      EXPECT_EQ(extra(), 2U);
    }
  }
}

TEST_F(Heals, ASingleInstanceThatHasBeenReadyStaysAndPagesWithinAMinute) {
  for (const bool exclusive : {false, true}) {
    for (std::set<NodeName>* sick : {&unready, &crashing}) {
      WorkloadSpec spec = on_n4(service("web"), exclusive);
      spec.data.reset();
      form({spec});
      const auto before = processes();
      sick->insert("n4");
      if (sick == &crashing) crash_all();
      world->run_for(45s);
      EXPECT_NE(alert("WorkloadDown"), "");
      EXPECT_TRUE(world->run_until(
          [&] { return alert("WorkloadDown").find(why_left_alone(spec)) != std::string::npos; },
          15s))
          << alert("WorkloadDown");
      world->run_for(10min);
      EXPECT_EQ(extra(), 0U);
      EXPECT_EQ(processes() == before, sick == &unready);
    }
  }
}

TEST_F(Heals, ASlowRecoveryAfterACrashIsNotBrokenOff) {
  for (const bool exclusive : {false, true}) {
    form({on_n4(service("web"), exclusive)});
    world->listens_after = [](const WorkloadSpec&) { return Duration(3min); };
    crash_all();
    world->run_for(1s);
    EXPECT_TRUE(is_served_within(3min + 10s));
    EXPECT_EQ(extra(), 0U);
  }
}

TEST_F(Heals, AnExclusiveProcessIsNotStoppedInItsFirstStartOnANode) {
  form({on_n4(service("web"), true)});
  unready = {"n5"};
  world->power_off("n4");
  world->run_for(10min);
  EXPECT_EQ(nodes_of(), Nodes{"n5"});
  EXPECT_EQ(extra(), 1U);
  EXPECT_NE(alert("WorkloadDown").find(why_left_alone(service("web"))), std::string::npos);
}

TEST_F(Heals, AnInstanceThatMayMoveIsReplacedButNeverDoubledOnItsOwnNode) {
  WorkloadSpec pinned = movable(service("pinned"));
  pinned.constraints = {{"node", true, "n4"}};
  form({movable(on_n4(service("web"))), pinned});
  unready = {"n4"};
  world->run_for(5min);
  EXPECT_EQ(nodes_of(), Nodes{"n5"});
  EXPECT_EQ(extra(), 1U);
}

TEST_F(Heals, AnUnreadyReplicaGetsASpareThatLeavesWhenItRecovers) {
  form({service("web", 3)});
  const auto before = processes();
  unready = {"n4"};
  world->run_for(50s);
  EXPECT_EQ(serving("web"), 3U);
  world->run_for(10min);
  EXPECT_TRUE(std::ranges::includes(processes(), before));
  EXPECT_NE(alert("WorkloadFailing"), "");
  // The spare has served too, so it is not stopped for being unready either.
  const auto with_spare = processes();
  unready = {"n4", "n5", "n6", "n7"};
  world->run_for(5min);
  EXPECT_EQ(processes(), with_spare);
  unready.clear();
  world->run_for(25s);
  EXPECT_EQ(processes(), before);
  EXPECT_EQ(extra(), 1U);
}

TEST_F(Heals, OneCrashEndsNeitherASpareNorItsOriginal) {
  form({service("web", 2)});
  unready = {"n4"};
  world->run_for(2min);
  const std::set<InstanceId> before = running();
  ASSERT_EQ(before.size(), 3U);
  for (const char* node : {"n4", "n6"}) {
    world->kill_process(node, world->processes_on(node).begin()->first);
    world->run_for(1min);
    EXPECT_EQ(running(), before) << node;
  }
}

TEST_F(Heals, ASpareThatServesIsDrainedLikeAnyInstance) {
  form({service("web", 2)});
  unready = {"n4"};
  world->run_for(1min);
  ASSERT_EQ(nodes_of(), (Nodes{"n4", "n5", "n6"}));
  world->write(world->coordinator(), MaintainNode{"n6", Maintenance::Draining, 1h});
  EXPECT_FALSE(world->run_until([&] { return serving("web") < 2; }, 1min));
  EXPECT_EQ(nodes_of(), (Nodes{"n4", "n5", "n7"}));
}

TEST_F(Heals, ASpareCountsWhenTheWorkloadIsScaledDown) {
  WorkloadSpec spec = service("web", 3);
  spec.env = {{"SHARD", "$(MUSTER_INDEX)"}};
  form({spec});
  unready = {"n4"};
  world->run_for(1min);
  spec.replicas = 2;
  world->write(world->coordinator(), PutWorkload{spec});
  world->run_for(30s);
  EXPECT_EQ(nodes_of(), (Nodes{"n4", "n5", "n7"}));
}

TEST_F(Heals, AReleaseIsNotRolledBackForAnInstanceThatHasASpare) {
  WorkloadSpec spec = service("web", 3);
  form({spec});
  spec.command.emplace_back("new");
  spec.update.emplace().promote = Promotion::Manual;
  world->write(world->coordinator(), PutWorkload{spec});
  const auto roll = [&] { return state().workloads.at("web").roll; };
  ASSERT_TRUE(world->run_until([&] { return roll().awaits_promotion; }, 1min));
  unready = {placements_of(state(), "web").back()->node};
  world->run_for(1min);
  world->write(world->coordinator(), SteerRollout{"web", RolloutOrder::Promote});
  world->run_for(15min);
  EXPECT_EQ(state_of(roll()), RolloutState::Done);
  EXPECT_EQ(serving("web"), 3U);
}

TEST_F(Heals, AllReplicasOnASickNodeGetSpares) {
  std::vector<WorkloadSpec> many;
  while (many.size() < 20) many.push_back(service("web" + std::to_string(many.size()), 4));
  many.push_back(service("wide", 24));
  form(many);
  unready = {"n4"};
  world->run_for(70s);
  for (const WorkloadSpec& spec : many) EXPECT_EQ(serving(spec.name), spec.replicas) << spec.name;
}

TEST_F(Heals, AReplicaThatKeepsCrashingBesideServingSiblingsIsReplaced) {
  form({service("web", 3)});
  crashing = {"n4"};
  crash_all();
  world->run_for(2min);
  EXPECT_EQ(nodes_of(), (Nodes{"n5", "n6", "n7"}));
}

TEST_F(Heals, ANodeThatStoodStillKeepsItsWork) {
  for (const Duration pause : {Duration(3s), Duration(10s), Duration(2min)}) {
    form({on_n4(service("web")), service("wide", 4)});
    const auto before = processes();
    world->freeze("n4");
    world->run_for(pause);
    world->thaw("n4");
    world->run_for(15s);
    EXPECT_EQ(extra(), 2U);
    EXPECT_EQ(processes(), before);
  }
}

TEST_F(Heals, ADrainedInstanceReturnsAndStaysIfAllItsSuccessorsCrash) {
  form({on_n4(service("web"), true)});
  crashing = {"n5", "n6", "n7"};
  world->write(world->coordinator(), MaintainNode{"n4", Maintenance::Draining, 1h});
  world->run_for(40s);
  const InstanceId tried = extra();
  world->run_for(10min);
  EXPECT_EQ(nodes_of(), Nodes{"n4"});
  EXPECT_EQ(serving("web"), 1U);
  EXPECT_EQ(extra(), tried);
}

TEST_F(Heals, ARevisionIsBlamedOnlyAfterItHasFailedOnTwoNodes) {
  for (const bool is_bad : {false, true}) {
    WorkloadSpec spec = on_n4(service("web"));
    form({spec});
    world->crashes_on = [=](const NodeName& node, const WorkloadSpec& one) {
      return one.command.size() == 2 && (is_bad || node == "n4");
    };
    spec.command.emplace_back("new");
    world->write(world->coordinator(), PutWorkload{spec});
    world->run_for(90s);
    EXPECT_EQ(state_of(state().workloads.at("web").roll),
              is_bad ? RolloutState::Reverted : RolloutState::Done);
    EXPECT_EQ(extra(), 2U);
  }
}

TEST_F(Heals, ARevisionThatCrashesOnTheOnlyFreeNodeStopsNoHealthyInstance) {
  WorkloadSpec spec = service("web", 3);
  spec.port = 8080;
  form({spec});
  const auto before = processes();
  world->crashes_on = [](const NodeName&, const WorkloadSpec& one) {
    return one.command.size() == 2;
  };
  spec.command.emplace_back("new");
  world->write(world->coordinator(), PutWorkload{spec});
  world->run_for(90s);
  EXPECT_EQ(state_of(state().workloads.at("web").roll), RolloutState::Reverted);
  EXPECT_EQ(processes(), before);
  EXPECT_NE(state().workloads.at("web").roll.why.find("only n7 had room"), std::string::npos);
}

TEST_F(Heals, AProgramThatNeedsThreeMinutesToStartGetsNoSecondInstance) {
  for (const bool exclusive : {false, true}) {
    form({on_n4(service("web"), exclusive)}, 3min);
    EXPECT_EQ(state().next_instance, 2U);
    world->power_off("n4");
    EXPECT_TRUE(is_served_within(3min + 6s));
    EXPECT_EQ(extra(), 1U);
  }
}

TEST_F(Heals, TheClientsOfAnUnavailableDatabaseAreNotMoved) {
  std::vector<WorkloadSpec> many;
  while (many.size() < 100) many.push_back(movable(service("web" + std::to_string(many.size()))));
  for (const auto& specs : {std::vector{service("web", 100)}, many}) {
    for (std::set<NodeName>* fault : {&unready, &crashing}) {
      form(specs);
      const std::set<InstanceId> before = running();
      *fault = {"n4", "n5", "n6", "n7"};
      if (fault == &crashing) crash_all();
      world->run_for(5min);
      fault->clear();
      world->run_for(1min);
      EXPECT_LE(extra(), 5U) << specs.size();
      EXPECT_EQ(running(), before) << specs.size();
    }
  }
}

TEST_F(Heals, AProgramThatExitsSoonOnEveryNodeIsNotMoved) {
  WorkloadSpec unprobed = service("web", 6);
  unprobed.readiness = {};
  for (const WorkloadSpec& spec : {unprobed, service("web", 6)}) {
    form({spec});
    world->lasts = [](const WorkloadSpec&) { return std::pair(Duration(5s), true); };
    crash_all();
    world->run_for(5min);
    EXPECT_LE(extra(), 6U) << "each recovery ends the back-off, so a try counts for a minute";
    for (const auto& [name, node] : state().nodes)
      EXPECT_EQ(why_avoided(node, {}, world->wall_of("n1")), "");
  }
}

TEST_F(Heals, AnOutageOfOtherWorkloadsDoesNotDelayAFailover) {
  form({on_n4(service("web")), movable(service("a")), movable(service("b")), movable(service("c")),
        movable(service("d"))});
  world->is_unready_on = [](const NodeName&, const std::string& name) { return name != "web"; };
  world->run_for(75s);
  world->crashes_on = [first = NodeName()](const NodeName& node, const WorkloadSpec& spec) mutable {
    if (first.empty() && spec.name == "web") first = node;
    return spec.name == "web" && node == first;
  };
  world->power_off("n4");
  EXPECT_TRUE(is_served_within(10s));
}

TEST_F(Heals, ASecondInstanceInADrainHasTheIndexOfTheDrainedOne) {
  form({on_n4(service("web"))});
  crashing = {"n5"};
  world->write(world->coordinator(), MaintainNode{"n4", Maintenance::Draining, 1h});
  world->run_for(15s);
  ASSERT_EQ(nodes_of(), Nodes{"n6"});
  EXPECT_EQ(placements_of(state(), "web").front()->index, 0U);
}

TEST_F(Heals, ServicesThatUseEachOtherLeaveASickNode) {
  std::vector<WorkloadSpec> pair{movable(on_n4(service("web"))), movable(on_n4(service("api")))};
  for (std::size_t i = 0; i < 2; ++i) {
    pair[i].auto_port = true;
    pair[i].uses = {pair[1 - i].name};
  }
  form(pair);
  unready = {"n4"};
  world->run_for(1min);
  EXPECT_EQ(serving("web") + serving("api"), 2U);
}

TEST_F(Heals, ASickNodeLosesAllItsWorkAndIsThenChosenLast) {
  std::vector<WorkloadSpec> many;
  while (many.size() < 20)
    many.push_back(movable(on_n4(service("web" + std::to_string(many.size())))));
  form(many);
  unready = {"n4"};
  world->run_for(70s);
  for (const WorkloadSpec& spec : many) EXPECT_EQ(serving(spec.name), 1U) << spec.name;
  EXPECT_NE(why_avoided(state().nodes.at("n4"), {}, world->wall_of("n1")), "");
  world->write(world->coordinator(), PutWorkload{on_n4(service("next"))});
  EXPECT_TRUE(is_served_within(2s, "next"));
}

TEST_F(Heals, AProcessWhoseExitIsNotReportedGivesUpItsLease) {
  form({on_n4(service("web"), true)});
  const std::vector<Answers> all = awaited_answers();
  world->withhold("n4", *std::ranges::find(all, "SignalProcess", &Answers::effect), std::nullopt);
  world->write(world->coordinator(), MaintainNode{"n4", Maintenance::Draining, 1h});
  world->run_for(2s);
  EXPECT_TRUE(is_served_within(kDefaultStopGrace + 6s));
  world->run_for(30s);
  EXPECT_EQ(nodes_of(), Nodes{"n5"});
}

}  // namespace
}  // namespace muster::sim
