// Tests that every scheduled time starts one run or counts as missed, and how runs end.
#include "failover/jobs/cron_scheduler.h"

#include "base/model/legacy_texts.h"
#include "failover/consensus/found_anew.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct JobTest : PlanTest {
  WorkloadSpec backup = spec("backup", 1);
  CronScheduler scheduler{Zones()};

  void SetUp() override {
    nodes(3);
    backup.restart.when = RestartWhen::Never;
    backup.job = JobSpec{.schedule = "* * * * *"};
  }
  void after(Duration time) {
    wall += std::chrono::duration_cast<std::chrono::milliseconds>(time);
    for (const CommandBody& body : scheduler.plan(state, wall).commands) now(body);
    finish();
  }
  void begin() {
    now(PutWorkload{backup});
    after(0s);
  }
  void ends(InstanceId id, bool failed = false, const std::string& why = "exit") {
    placement(id).status.failed = failed;
    placement(id).status.why = why;
    is(id, Phase::Done);
    finish();
  }
  const JobRecord& job() { return state.jobs.at("backup"); }
  std::string runs() {
    std::string all;
    for (const JobRun& run : job().runs) {
      all += std::string(to_text(run.state)) + (run.missed > 1 ? std::to_string(run.missed) : "") +
             "@" + std::to_string((run.scheduled.time_since_epoch() - 1h) / 1min) + " ";
    }
    return all;
  }
};

TEST_F(JobTest, ARunBlocksTheNextAndOnlyTheLatestMissedTimeRuns) {
  begin();
  EXPECT_EQ(scheduler.plan(state, wall).again, wall + 1min);
  after(1min);
  EXPECT_EQ(assignments_for(state, node_of(1)).at(0).spec.env.at("MUSTER_RUN"),
            "1970-01-01T01:01:00Z");
  after(1min);
  EXPECT_EQ(runs(), "running@1 ");
  after(2min);
  ends(1);
  after(0s);
  EXPECT_EQ(runs(), "succeeded@1 missed2@3 running@4 ");
}

TEST_F(JobTest, ATimeThatIsNotLaterThanTheLastIsRefused) {
  backup.job->overlap = Overlap::Allow;
  begin();
  wall += 1min;
  const CommandBody begins = scheduler.plan(state, wall).commands.at(0);
  EXPECT_TRUE(put(begins));
  EXPECT_EQ(put(begins).error().code, Code::Conflict);
  after(1min);
  EXPECT_EQ(copies("backup").size(), 2U);
}

TEST_F(JobTest, SettingTheClockForwardStartsOneRunAndBackStartsNone) {
  begin();
  after(2h);
  EXPECT_EQ(runs(), "missed119@119 running@120 ");
  ends(1);
  scheduler = CronScheduler(Zones());
  after(-118min);
  EXPECT_EQ(job().running(), 0U);
  after(24h * 365 * 50);
  ends(2);
  EXPECT_EQ(job().runs[job().runs.size() - 2].missed, kMissedCountedMax);
  scheduler = CronScheduler(Zones());
  after(-24h * 365 * 50);
  after(1min);
  EXPECT_EQ(job().running(), 1U) << "that was a correction";
}

TEST_F(JobTest, PastItsStartingDeadlineARunIsMissed) {
  backup.job->starting_deadline = 10s;
  begin();
  after(71s);
  EXPECT_EQ(runs(), "missed@1 ");
}

TEST_F(JobTest, ReplaceStopsTheInstanceBeforeTheNextStarts) {
  backup.job->overlap = Overlap::Replace;
  begin();
  after(1min);
  now(SteerJob{"backup"});
  turn();
  EXPECT_EQ(copies("backup"), Ids{});
  finish();
  EXPECT_EQ(copies("backup"), Ids{2});
}

TEST_F(JobTest, ThreeGoodRunsAndOneThatFailedAreKept) {
  backup.job->retries = 0;
  begin();
  for (InstanceId id = 1; id <= 6; ++id) {
    after(1min);
    ends(id, id <= 2);
  }
  EXPECT_EQ(runs(), "failed@2 succeeded@4 succeeded@5 succeeded@6 ");
}

TEST_F(JobTest, RetriesAreDelayedAndALostNodeCostsOne) {
  backup.job = JobSpec{.retries = 2};
  begin();
  placement(1).permit = StartPermit::Given;
  fails(node_of(1));
  finish();
  after(59s);
  EXPECT_EQ(state.next_instance, 2U) << "its node is awaited";
  after(1s);
  const NodeName first = node_of(2);
  ends(2, true);
  after(19s);
  EXPECT_EQ(copies("backup"), Ids{});
  after(1s);
  EXPECT_NE(node_of(3), first);
  ends(3, true);
  EXPECT_EQ(runs(), "failed@0 ");
}

TEST_F(JobTest, AnUnknownOutcomeIsAFailureAndARetryCanBeStartedEarly) {
  backup.job = JobSpec{.retries = 1};
  begin();
  ends(1, true);
  EXPECT_EQ(copies("backup"), Ids{});
  now(SteerJob{"backup"});
  finish();
  ends(2, true, kUnwatched);
  EXPECT_EQ(runs(), "failed@0 ");
}

TEST_F(JobTest, AFinishedJobIsNotRunAgainAfterItsInstanceIsForgotten) {
  backup.job = JobSpec{};
  begin();
  ends(1);
  EXPECT_TRUE(state.placements.empty());
  begin();
  after(1h);
  EXPECT_EQ(state.next_instance, 2U);
}

TEST_F(JobTest, ATimeoutFailsTheRun) {
  backup.job = JobSpec{.timeout = 1h};
  begin();
  after(1h);
  EXPECT_EQ(runs(), "failed@0 ");
  EXPECT_TRUE(state.placements.empty());
}

TEST_F(JobTest, OnEveryNodeARunCoversTheNodesAliveAtItsStartWithLimitedParallelism) {
  backup.on_every_node = true;
  backup.job = JobSpec{.parallel = Portion{2}};
  begin();
  up("n4");
  EXPECT_EQ(where("backup"), (Names{"n1", "n2"}));
  for (const InstanceId id : {1U, 2U, 3U}) ends(id);
  EXPECT_EQ(runs(), "succeeded@0 ");
  EXPECT_EQ(job().runs[0].succeeded, 3U);
}

struct RestoredJobTest : JobTest {
  void restore_after(Duration time) {
    wall += std::chrono::duration_cast<std::chrono::milliseconds>(time);
    state = found_anew(state, {"n1", 1, {"10.0.0.1", 7947}, wall, "a snapshot"});
    index = state.index;
    scheduler = CronScheduler(Zones());
  }
  void registers(const NodeName& node, std::vector<InstanceStatus> instances = {}) {
    for (const CommandBody& body : admit(state, {info(node), std::move(instances)})) now(body);
  }
};

TEST_F(RestoredJobTest, TimesBeforeTheRestoreAreMissedAndLaterOnesRun) {
  begin();
  restore_after(3min + 10s);
  after(0s);
  EXPECT_EQ(runs(), "missed3@3 ");
  after(1min);
  EXPECT_EQ(runs(), "missed3@3 running@4 ");
}

TEST_F(RestoredJobTest, AOneOffWorkloadThatWasNotPlacedYetWaitsForARestart) {
  up("n9");
  WorkloadSpec migrate = spec("migrate", 1);
  migrate.restart.when = RestartWhen::Never;
  now(PutWorkload{migrate});
  restore_after(20s);
  registers("n9");
  turn();
  EXPECT_TRUE(copies("migrate").empty());
  EXPECT_TRUE(state.unplaceable.contains("migrate"));
  now(RestartWorkload{"migrate"});
  turn();
  EXPECT_EQ(copies("migrate").size(), 1U);
  EXPECT_FALSE(state.unplaceable.contains("migrate"));
}

TEST_F(RestoredJobTest, ARunWhoseAgentNoLongerHasItIsNotStartedAgain) {
  begin();
  after(1min);
  const NodeName node = node_of(1);
  restore_after(20s);
  registers(node);
  EXPECT_TRUE(assignments_for(state, node).empty());
  after(30s);
  EXPECT_EQ(runs(), "failed@1 ");
}

TEST_F(RestoredJobTest, AnInstanceThatRunsOnceIsNotReplacedWhenItsNodeIsGone) {
  nodes(2);
  WorkloadSpec migrate = spec("migrate", 1);
  migrate.restart.when = RestartWhen::Never;
  run(migrate);
  restore_after(20s);
  fails(node_of(1));
  EXPECT_TRUE(decided<PlaceInstance>().empty());
  EXPECT_TRUE(waits("migrate", "it is not run again"));
}

TEST_F(RestoredJobTest, ARunThatIsStillRunningContinues) {
  begin();
  after(1min);
  const InstanceStatus running = placement(1).status;
  restore_after(20s);
  registers(node_of(1), {running});
  after(0s);
  ends(1);
  EXPECT_EQ(runs(), "succeeded@1 ");
}

TEST_F(RestoredJobTest, ARunThatHadNoInstanceYetOrWhoseNodeIsGoneIsNotStarted) {
  backup.job->overlap = Overlap::Allow;
  begin();
  after(1min);
  wall += 1min;
  now(scheduler.plan(state, wall).commands.at(0));
  restore_after(20s);
  fails(node_of(1));
  EXPECT_TRUE(decided<PlaceInstance>().empty());
  EXPECT_TRUE(decided<PlaceInstance>().empty());
  EXPECT_EQ(job().running(), 0U);
}

}  // namespace
}  // namespace muster::failover
