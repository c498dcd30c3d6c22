// Tests workloads with `unit` (docs/reference/workloads.md, "systemd units"). Runs production Nodes
// and their UnitInstances against the model of systemd, in virtual time.
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/model/instance_index.h"
#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kAppUnit = "app.service";

struct Units : testing::Test {
  using NodeNames = std::vector<NodeName>;

  static WorkloadSpec app(bool exclusive = false) {
    WorkloadSpec spec;
    spec.name = "app";
    spec.driver = "systemd";
    spec.unit = kAppUnit;
    spec.exclusive = exclusive;
    spec.affinity = {{"node", true, "n4"}};
    return spec;
  }

  // The workers are n4 and n5.
  void form() {
    WorldOptions options;
    options.nodes = 5;
    world = std::make_unique<World>(options, 1);
    for (const NodeName& name : world->names()) {
      NodeInfo& info = world->configure(name).info;
      info.takes_workloads = !info.master;
      info.drivers = {"systemd"};
    }
    world->unit_file = [this](const NodeName& node, const std::string& /*unit*/) {
      return lacking.contains(node) ? std::nullopt : std::optional(file);
    };
    world->crashes_on = [this](const NodeName& node, const WorkloadSpec& /*spec*/) {
      return crashing.contains(node);
    };
    world->start_all();
    ASSERT_TRUE(
        world->run_until([&] { return world->state() && world->state()->nodes.size() == 5; }, 15s));
  }
  void apply(const WorkloadSpec& spec) const {
    world->write(world->coordinator(), PutWorkload{spec});
  }
  void run(const WorkloadSpec& spec) {
    form();
    apply(spec);
    ASSERT_TRUE(is_ready_on("n4", 5s));
    world->run_for(15s);
  }
  void TearDown() override { EXPECT_EQ(world->violation(), ""); }

  // The newest instance.
  [[nodiscard]] Placement instance() const {
    const auto state = world->state();
    const Placements all = state ? placements_of(*state, "app") : Placements{};
    return all.empty() ? Placement{} : *all.back();
  }
  [[nodiscard]] agent::UnitState unit(const NodeName& node = "n4") const {
    return world->systemd(node).read(kAppUnit);
  }
  [[nodiscard]] std::int64_t pid(const NodeName& node = "n4") const {
    return static_cast<std::int64_t>(unit(node).main_pid);
  }
  [[nodiscard]] bool is_ready_on(const NodeName& node, Duration within) const {
    return world->run_until(
        [&] {
          const Placement one = instance();
          return one.node == node && one.status.phase == Phase::Ready && pid(node) != 0 &&
                 one.status.pid == pid(node);
        },
        within);
  }
  // The nodes on which the unit has a process, paused or not.
  [[nodiscard]] NodeNames nodes_with_process() const {
    NodeNames nodes;
    for (const NodeName& node : world->names()) {
      if (!world->processes_on(node).empty()) nodes.push_back(node);
    }
    return nodes;
  }
  void crash() const { world->kill_process("n4", pid()); }

  std::unique_ptr<World> world;
  UnitFile file{.restart = "always"};
  std::set<NodeName> lacking;
  std::set<NodeName> crashing;
};

TEST_F(Units, AnInstanceIsReadyOnlyWhenItsUnitIsActive) {
  file.ready_after = 4s;
  form();
  apply(app());
  world->run_for(3s);
  EXPECT_EQ(unit().active, "activating");
  EXPECT_EQ(instance().status.phase, Phase::Starting);
  EXPECT_TRUE(is_ready_on("n4", 2s));
}

TEST_F(Units, SystemdRestartsACrashedUnitAndTheRestartIsCounted) {
  file.restart_delay = 2s;
  run(app());
  const InstanceId id = instance().instance;
  crash();
  world->run_for(1s);
  EXPECT_EQ(unit().sub, "auto-restart");
  EXPECT_EQ(instance().status.phase, Phase::Backoff);
  EXPECT_EQ(instance().status.why, "signal 9; systemd starts it again");
  ASSERT_TRUE(is_ready_on("n4", 2s));
  EXPECT_EQ(unit().restarts, 1U);
  EXPECT_EQ(instance().status.restarts, 1U);
  EXPECT_EQ(instance().instance, id);
}

TEST_F(Units, TheAgentRestartsAUnitWithoutRestart) {
  file.restart = "no";
  run(app());
  crash();
  ASSERT_TRUE(is_ready_on("n4", 2s));
  EXPECT_EQ(unit().restarts, 0U);
  EXPECT_EQ(instance().status.restarts, 1U);
}

TEST_F(Units, AUnitAtItsStartLimitMovesToAnotherNode) {
  crashing = {"n4"};
  form();
  apply(app());
  ASSERT_TRUE(is_ready_on("n5", 5s));
  EXPECT_EQ(unit().active, "failed");
  EXPECT_EQ(unit().restarts, file.start_limit_burst);
  EXPECT_EQ(instance().given_up_on, NodeNames{"n4"});
}

TEST_F(Units, AnInstanceAvoidsANodeThatLacksItsUnit) {
  lacking = {"n4"};
  form();
  apply(app());
  EXPECT_TRUE(is_ready_on("n5", 30s));
  EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
}

TEST_F(Units, ANewAgentAdoptsARunningUnitAndWatchesIt) {
  for (const bool exclusive : {false, true}) {
    run(app(exclusive));
    const std::int64_t before = pid();
    world->kill_agent("n4");
    world->run_for(100ms);
    world->start("n4");
    world->run_for(30s);
    EXPECT_EQ(pid(), before);
    EXPECT_EQ(nodes_with_process(), NodeNames{"n4"});
    crash();
    EXPECT_TRUE(is_ready_on("n4", 1s));
  }
}

TEST_F(Units, ANewAgentFindsTheProcessThatSystemdStartedWithoutIt) {
  run(app());
  world->kill_agent("n4");
  crash();
  world->run_for(200ms);
  const std::int64_t restarted = pid();
  world->start("n4");
  EXPECT_TRUE(is_ready_on("n4", 2s));
  EXPECT_EQ(pid(), restarted);
}

TEST_F(Units, AUnitEndsWithItsMachineAndIsStartedAgainAfterTheBoot) {
  run(app());
  world->power_off("n4");
  EXPECT_EQ(unit().active, "inactive");
  world->run_for(100ms);
  world->start("n4");
  EXPECT_TRUE(is_ready_on("n4", 2s));
}

TEST_F(Units, TheStopTimeoutOfTheUnitAppliesInsteadOfTheGracePeriod) {
  file.ignores_sigterm = true;
  file.stop_timeout = 20s;
  WorkloadSpec spec = app();
  spec.stop_grace = 1s;
  run(spec);
  world->write(world->coordinator(), StopWorkload{"app"});
  world->run_for(19s);
  EXPECT_EQ(unit().sub, "stop-sigterm");
  world->run_for(3s);
  EXPECT_EQ(unit().result, "timeout");
  EXPECT_EQ(nodes_with_process(), NodeNames{});
  EXPECT_EQ(instance().instance, 0U);
}

TEST_F(Units, AUnitThatAnAdministratorStopsStaysStoppedUntilItIsStarted) {
  run(app());
  ASSERT_TRUE(world->systemd("n4").stop(kAppUnit));
  world->run_for(20s);
  EXPECT_EQ(nodes_with_process(), NodeNames{});
  EXPECT_EQ(instance().status.phase, Phase::Backoff);
  ASSERT_TRUE(world->systemd("n4").start(kAppUnit));
  EXPECT_TRUE(is_ready_on("n4", 1s));
}

TEST_F(Units, AnExclusiveUnitThatIsStartedWithoutItsLeaseIsStopped) {
  run(app(true));
  ASSERT_TRUE(world->systemd("n5").start(kAppUnit));
  world->run_for(1ms);
  EXPECT_EQ(nodes_with_process(), (NodeNames{"n4", "n5"}));
  world->run_for(200ms);
  EXPECT_EQ(nodes_with_process(), NodeNames{"n4"});
}

// In the next tests, the world reports any moment at which two processes could act.
TEST_F(Units, AnExclusiveUnitNeverRunsTwiceAfterAPartition) {
  file.ignores_sigterm = true;
  for (const bool pauses : {true, false}) {
    WorkloadSpec spec = app(true);
    spec.never_pauses = !pauses;
    run(spec);
    world->partition({"n4"});
    ASSERT_TRUE(is_ready_on("n5", 10s));
    EXPECT_EQ(pid() != 0, pauses);
    world->heal();
    world->run_for(10s);
    EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Units, SystemdDoesNotRestartAPausedUnitBesideItsSuccessor) {
  for (const bool has_agent : {true, false}) {
    run(app(true));
    has_agent ? world->partition({"n4"}) : world->freeze("n4");
    ASSERT_TRUE(is_ready_on("n5", 15s));
    crash();
    world->run_for(5s);
    EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Units, AnExclusiveUnitThatWaitsForItsRestartIsFencedToo) {
  file.restart_delay = 20s;
  for (const bool has_agent : {true, false}) {
    run(app(true));
    has_agent ? world->partition({"n4"}) : world->freeze("n4");
    crash();
    ASSERT_TRUE(is_ready_on("n5", 15s));
    world->run_for(30s);
    EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Units, AnExclusiveUnitIsAdoptedWhereItRuns) {
  form();
  ASSERT_TRUE(world->systemd("n5").start(kAppUnit));
  world->run_for(1s);
  const std::int64_t before = pid("n5");
  apply(app(true));
  ASSERT_TRUE(is_ready_on("n5", 5s));
  EXPECT_EQ(pid("n5"), before);
  EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
}

TEST_F(Units, AnExclusiveUnitThatRunsTwiceIsLeftAloneUntilOneIsStopped) {
  form();
  for (const char* node : {"n4", "n5"}) ASSERT_TRUE(world->systemd(node).start(kAppUnit));
  world->run_for(1s);
  apply(app(true));
  world->run_for(10s);
  EXPECT_EQ(instance().instance, 0U);
  EXPECT_EQ(world->view(world->coordinator())->master->waits->at("app"),
            "app.service already runs on n4, n5: stop it on all but one");
  ASSERT_TRUE(world->systemd("n4").stop(kAppUnit));
  EXPECT_TRUE(is_ready_on("n5", 10s));
}

TEST_F(Units, OnlyAUnitThatWasFoundRunningOutlivesItsAgent) {
  for (const bool was_running : {true, false}) {
    form();
    ASSERT_TRUE(!was_running || world->systemd("n4").start(kAppUnit));
    world->run_for(1s);
    apply(app());
    ASSERT_TRUE(is_ready_on("n4", 5s));
    const std::int64_t before = pid();
    world->leave("n4");
    ASSERT_TRUE(world->run_until([&] { return !world->alive("n4"); }, 30s));
    EXPECT_EQ(pid(), was_running ? before : 0);
  }
}

TEST_F(Units, AnAdoptedUnitIsStoppedForASuccessor) {
  form();
  ASSERT_TRUE(world->systemd("n4").start(kAppUnit));
  WorkloadSpec spec = app();
  spec.data = DataKind::None;
  world->run_for(1s);
  apply(spec);
  ASSERT_TRUE(is_ready_on("n4", 5s));
  world->leave("n4");
  ASSERT_TRUE(world->run_until([&] { return !world->alive("n4"); }, 60s));
  EXPECT_EQ(nodes_with_process(), NodeNames{"n5"});
}

}  // namespace
}  // namespace muster::sim
