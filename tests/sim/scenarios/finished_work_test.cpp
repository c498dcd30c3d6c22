// Tests at default settings that work runs once, and that starts and stops get their time.
#include <algorithm>

#include "base/model/instance_index.h"
#include "tests/sim/leases/leased_fixture.h"

namespace muster::sim {
namespace {

struct FinishedWork : Leased {
  void SetUp() override {
    form();
    world->lasts = [this](const WorkloadSpec& /*spec*/) {
      starts.push_back(world->now());
      return outcome;
    };
  }
  static WorkloadSpec service() {
    WorkloadSpec spec;
    spec.name = "app";
    spec.command = {"/bin/app"};
    return spec;
  }
  static WorkloadSpec job() {
    WorkloadSpec spec = service();
    spec.restart.when = RestartWhen::Never;
    spec.job.emplace();
    return spec;
  }
  static WorkloadSpec probed() {
    WorkloadSpec spec = service();
    spec.port = 8080;
    spec.liveness.emplace();
    return spec;
  }
  [[nodiscard]] Placement instance() const {
    return *placements_of(*world->state(), "app").front();
  }
  void place(const WorkloadSpec& spec) {
    world->write(world->coordinator(), PutWorkload{spec});
    ASSERT_TRUE(
        world->run_until([&] { return !placements_of(*world->state(), "app").empty(); }, 5s));
  }
  void start(const WorkloadSpec& spec) {
    place(spec);
    world->run_for(2s);
    ASSERT_EQ(starts.size(), 1U);
  }
  [[nodiscard]] RunState run_state() const {
    return world->state()->jobs.at("app").runs.back().state;
  }
  [[nodiscard]] bool pages() const {
    return std::ranges::any_of(world->state()->alerts, [](const auto& one) {
      return !one.second.over && text_in(one.second.labels, "workload") == "app";
    });
  }
  [[nodiscard]] std::ptrdiff_t kills() const {
    return std::ranges::count_if(world->state()->events,
                                 [](const auto& one) { return one.kind == "instance-killed"; });
  }

  std::optional<std::pair<Duration, bool>> outcome;  // how long a process runs, and if it fails
  std::vector<Instant> starts;
};

TEST_F(FinishedWork, AFailedJobRunsOnceAndPages) {
  outcome = {1s, true};
  start(job());
  world->run_for(2min);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_EQ(run_state(), RunState::Failed);
  EXPECT_TRUE(pages());
}

TEST_F(FinishedWork, AnAttemptOnALostNodeCounts) {
  start(job());
  world->power_off(instance().node);
  world->run_for(2min);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_EQ(run_state(), RunState::Failed);
  EXPECT_TRUE(pages());
}

TEST_F(FinishedWork, ALostAttemptIsRepeatedAsOftenAsItsJobAllows) {
  WorkloadSpec spec = job();
  spec.job->retries = 1;
  start(spec);
  for (int round = 0; round < 2; ++round) {
    for (const NodeName node : {"n4", "n5", "n6"}) {
      if (!world->processes_on(node).empty()) world->power_off(node);
    }
    world->run_for(3min);
  }
  EXPECT_EQ(starts.size(), 2U);
  EXPECT_EQ(run_state(), RunState::Failed);
}

TEST_F(FinishedWork, AnAttemptThatWasOnlyOutOfReachFinishes) {
  outcome = {5min, false};
  start(job());
  world->partition({instance().node});
  world->run_for(3min);
  world->heal();
  world->run_for(3min);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_EQ(run_state(), RunState::Succeeded);
}

TEST_F(FinishedWork, AJobWhoseNodeDiedBeforeItBeganStillRuns) {
  outcome = {1s, false};
  place(job());
  world->power_off(instance().node);
  ASSERT_TRUE(starts.empty());
  EXPECT_TRUE(world->run_until([&] { return run_state() == RunState::Succeeded; }, 15s));
  EXPECT_EQ(starts.size(), 1U);
}

TEST_F(FinishedWork, AJobWhosePermitNeverReachedItsNodeRunsWhenThatIsBack) {
  outcome = {1s, false};
  place(job());
  ASSERT_TRUE(world->run_until([&] { return instance().permit == StartPermit::Given; }, 5s));
  const NodeName node = instance().node;
  world->kill_node(node);
  world->run_for(10s);
  ASSERT_TRUE(starts.empty());
  world->start(node);
  EXPECT_TRUE(world->run_until([&] { return run_state() == RunState::Succeeded; }, 15s));
  EXPECT_EQ(starts.size(), 1U);
}

TEST_F(FinishedWork, AnAttemptIsNotRepeatedWheneverItsNodeRestarts) {
  for (Duration after = 0ms; after < 60ms; after += 2ms) {
    starts.clear();
    SetUp();
    place(job());
    const NodeName node = instance().node;
    world->run_for(after);
    world->kill_node(node);
    world->run_for(100ms);
    world->start(node);
    world->run_for(20s);
    EXPECT_LE(starts.size(), 1U);
    EXPECT_TRUE(starts.size() == 1 || run_state() == RunState::Failed);
  }
}

TEST_F(FinishedWork, AnExclusiveJobThatLosesItsLeaseIsNotStartedAgain) {
  WorkloadSpec spec = job();
  spec.exclusive = true;
  start(spec);
  world->partition({instance().node});
  world->run_for(45s);
  world->heal();
  world->run_for(3min);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_EQ(run_state(), RunState::Failed);
}

TEST_F(FinishedWork, AProgramGetsNinetySecondsToStopAndAKillIsAnEvent) {
  for (const Duration takes : {89s, 91s}) {
    starts.clear();
    SetUp();
    bool is_killed = false;
    world->exits_after = [&](const WorkloadSpec& /*spec*/) { return takes; };
    world->on_sigkill = [&](const Process& /*process*/) { is_killed = true; };
    start(service());
    ASSERT_TRUE(ask(StopWorkload{"app"}));
    world->run_for(2min);
    EXPECT_EQ(is_killed, takes > 90s);
    EXPECT_EQ(kills(), takes > 90s ? 1 : 0);
  }
}

TEST_F(FinishedWork, AnExclusiveProgramKeepsItsLeaseWhileItsMachineShutsDown) {
  WorkloadSpec spec = service();
  spec.exclusive = true;
  world->exits_after = [](const WorkloadSpec& /*spec*/) { return 80s; };
  world->on_sigkill = [](const Process& /*process*/) { ADD_FAILURE() << "it was killed"; };
  start(spec);
  const NodeName node = instance().node;
  world->leave(node);
  world->run_for(79s);
  EXPECT_EQ(world->processes_on(node).size(), 1U);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_TRUE(world->run_until([&] { return starts.size() == 2; }, 6s));
}

TEST_F(FinishedWork, ANodeLeavesOnlyWhenItsProgramsHaveStopped) {
  world->exits_after = [](const WorkloadSpec& /*spec*/) { return 80s; };
  start(service());
  const NodeName node = instance().node;
  const auto has_left = [&] { return world->state()->nodes.at(node).state == NodeState::Left; };
  world->leave(node);
  EXPECT_FALSE(world->run_until(has_left, 79s));
  EXPECT_TRUE(world->run_until(has_left, 10s));
}

TEST_F(FinishedWork, ASlowStartGetsFiveMinutesAndThenTwiceAsLong) {
  world->listens_after = [](const WorkloadSpec& /*spec*/) { return 9min; };
  start(probed());
  world->run_for(5min - 5s);
  EXPECT_EQ(starts.size(), 1U);
  EXPECT_EQ(instance().status.phase, Phase::Running);
  world->run_for(10min);
  EXPECT_EQ(instance().status.restarts, 1U);
  EXPECT_EQ(instance().status.phase, Phase::Ready);
}

TEST_F(FinishedWork, AnExclusiveProgramIsLeftToRecoverFromItsCrash) {
  WorkloadSpec spec = probed();
  spec.exclusive = true;
  start(spec);
  world->run_for(15s);
  world->listens_after = [](const WorkloadSpec& /*spec*/) { return 4min; };
  world->kill_process(instance().node, instance().status.pid);
  world->run_for(4min + 15s);
  EXPECT_EQ(starts.size(), 2U);
  EXPECT_EQ(instance().status.phase, Phase::Ready);
}

TEST_F(FinishedWork, AProgramThatHangsInEveryStartIsRestartedAndPages) {
  world->is_never_ready = [](const WorkloadSpec& /*spec*/) { return true; };
  start(probed());
  world->run_for(5min + 30s);
  EXPECT_EQ(instance().status.restarts, 1U);
  EXPECT_TRUE(pages());
}

TEST_F(FinishedWork, AProgramThatHangsAfterItsFirstPassIsRestartedPromptly) {
  world->listens_after = [](const WorkloadSpec& /*spec*/) { return 1s; };
  start(probed());
  EXPECT_EQ(instance().status.phase, Phase::Ready);
  world->is_unready_on = [](const NodeName& /*node*/, const std::string& /*name*/) { return true; };
  EXPECT_TRUE(world->run_until([&] { return starts.size() == 2; }, 35s));
}

}  // namespace
}  // namespace muster::sim
