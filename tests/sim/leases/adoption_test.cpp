// Tests that a restored cluster adopts the instances that were started after its snapshot.
#include <set>

#include "leased_fixture.h"

namespace muster::sim {
namespace {

struct Adoption : Leased {
  using Running = std::set<std::pair<NodeName, std::int64_t>>;

  static WorkloadSpec web() {
    WorkloadSpec spec;
    spec.name = "web";
    spec.command = {"service", "$(MUSTER_PORT)"};
    spec.replicas = 2;
    spec.auto_port = true;
    return spec;
  }
  [[nodiscard]] Running running() const {
    Running all;
    for (const NodeName& node : world->names()) {
      for (const auto& [pid, process] : world->processes_on(node)) all.emplace(node, pid);
    }
    return all;
  }
  void begin() {
    form();
    ASSERT_TRUE(ask(PutWorkload{web()}));
    run(group());
    world->run_for(10s);
    snapshot = *world->state();
  }
  void restore() {
    world->run_for(60s);
    before = running();
    holder = serving();
    for (const char* master : {"n1", "n2", "n3"}) world->power_off(master);
    world->run_for(5s);
    world->refound_cluster("n1", snapshot);
  }
  [[nodiscard]] bool stays_active() {
    return !world->run_until([&] { return serving() != holder; }, 60s);
  }

  ClusterState snapshot;
  Running before;
  NodeName holder;
};

TEST_F(Adoption, InstancesThatWereRestartedKeepRunning) {
  begin();
  for (const char* name : {"db", "web"}) ASSERT_TRUE(ask(RestartWorkload{name}));
  restore();
  EXPECT_TRUE(stays_active());
  EXPECT_EQ(running(), before);
  EXPECT_EQ(world->state()->placements.size(), 5U);
  for (const auto state = world->state(); const auto& [name, record] : state->workloads)
    EXPECT_FALSE(record.roll.open()) << name;
  world->power_off(holder);
  EXPECT_TRUE(moves_from(holder, 3s));
}

TEST_F(Adoption, ANewerSpecIsReplacedOnlyWhenAnOperatorSaysSo) {
  begin();
  for (WorkloadSpec spec : {group(), web()}) {
    spec.env["VERSION"] = "2";
    ASSERT_TRUE(ask(PutWorkload{spec}));
  }
  restore();
  EXPECT_TRUE(stays_active());
  EXPECT_EQ(running(), before);
  for (const char* name : {"db", "web"}) {
    EXPECT_EQ(state_of(world->state()->workloads.at(name).roll), RolloutState::Paused);
    ASSERT_TRUE(ask(SteerRollout{name, RolloutOrder::Resume}));
  }
  world->run_for(60s);
  EXPECT_EQ(running().size(), before.size());
  for (const auto& process : running()) EXPECT_FALSE(before.contains(process));
}

TEST_F(Adoption, AnExclusiveInstanceKeepsItsNewerSpec) {
  form();
  WorkloadSpec spec = exclusive();
  run(spec);
  snapshot = *world->state();
  spec.env["VERSION"] = "2";
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(30s);
  const InstanceId newer = world->processes("db").at(0).instance;
  restore();
  world->run_for(60s);
  EXPECT_EQ(serving(), holder);
  EXPECT_EQ(world->processes("db").at(0).instance, newer);
}

TEST_F(Adoption, ANodeThatReturnsAfterTheNextReleaseBringsNoOldSpecBack) {
  form();
  WorkloadSpec spec = web();
  spec.replicas = 3;
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(10s);
  snapshot = *world->state();
  spec.env["VERSION"] = "2";
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(90s);
  const NodeName late = running().begin()->first;
  world->partition({late});
  restore();
  world->run_for(30s);
  spec.env["VERSION"] = "3";
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(120s);
  const auto placed = world->state()->placements;
  world->heal();
  world->run_for(60s);
  EXPECT_TRUE(world->processes_on(late).empty());
  EXPECT_FALSE(world->state()->workloads.at("web").roll.open());
  for (const Process& one : world->processes("web")) EXPECT_TRUE(placed.contains(one.instance));
}

TEST_F(Adoption, AWorkloadThatTheSnapshotLacksIsStopped) {
  begin();
  WorkloadSpec other = web();
  other.name = "other";
  ASSERT_TRUE(ask(PutWorkload{other}));
  restore();
  world->run_for(20s);
  EXPECT_TRUE(world->processes("other").empty());
  EXPECT_EQ(world->processes("web").size(), 2U);
}

TEST_F(Adoption, AnInstanceThatANodeStartedAloneAfterItsRebootKeepsRunning) {
  form();
  WorkloadSpec spec = web();
  spec.replicas = 1;
  spec.constraints = {{"node", true, "n4"}};
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(15s);
  world->leave("n4");
  world->run_for(15s);
  ASSERT_TRUE(running().empty());
  world->partition({"n4"});
  world->start("n4");
  world->run_for(30s);
  before = running();
  ASSERT_EQ(before.size(), 1U);
  world->heal();
  world->run_for(60s);
  EXPECT_EQ(running(), before);
  EXPECT_EQ(world->state()->placements.size(), 1U);
}

TEST_F(Adoption, AnExclusiveInstanceIsNotPausedWhenMostMastersAreShutDown) {
  form();
  WorkloadSpec spec = web();
  spec.replicas = 1;
  spec.exclusive = true;
  spec.affinity = {{"node", true, "n4"}};
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(15s);
  for (const char* master : {"n1", "n2"}) {
    ASSERT_EQ(running().size(), 1U);
    world->leave(master);
    world->run_for(10s);
  }
  EXPECT_TRUE(running().empty());
  world->start("n1");
  EXPECT_TRUE(world->run_until([&] { return running().size() == 1; }, 15s));
}

}  // namespace
}  // namespace muster::sim
