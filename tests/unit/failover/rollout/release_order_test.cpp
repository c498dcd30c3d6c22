// Tests what a release waits for: migrations, old instances, and instances of pruned workloads.
#include <gtest/gtest.h>

#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct ReleaseOrder : PlanTest {
  ReleaseOrder() { nodes(3); }

  static WorkloadSpec version(WorkloadSpec made, const char* number) {
    made.env["RELEASE"] = number;
    made.labels["stack"] = "shop";
    return made;
  }
  static WorkloadSpec migration(const char* number, Overlap overlap = Overlap::Forbid) {
    WorkloadSpec made = version(spec("migrate", 1), number);
    made.restart.when = RestartWhen::Never;
    made.job.emplace().overlap = overlap;
    made.job->retries = 0;
    return made;
  }
  static WorkloadSpec after_migration(WorkloadSpec made, const char* number) {
    made.after = {"migrate"};
    return version(std::move(made), number);
  }
  void plan_fully() {
    for (int round = 0; round < 10 && !plans_nothing(); ++round) {
    }
  }
  [[nodiscard]] Ids attempts() const { return copies("migrate"); }
  void end_attempt(bool failed) {
    InstanceStatus status = state.placements.at(attempts().at(0)).status;
    status.phase = Phase::Done;
    status.failed = failed;
    now(ReportInstances{{status}});
    plan_fully();
  }
  // Release 1 runs, and the migration of release 2 has failed.
  void fail_second_migration(const WorkloadSpec& app) {
    now(PutWorkload{migration("1")});
    plan_fully();
    end_attempt(false);
    run(after_migration(app, "1"));
    now(ApplyManifest{.workloads = {{migration("2")}, {after_migration(app, "2")}}});
    plan_fully();
    end_attempt(true);
  }
  Result<Outcome> tried(ApplyManifest manifest) {
    ClusterState copy = state;
    return apply(copy, index + 1,
                 {.body = std::move(manifest), .at = wall, .version = kStateVersion});
  }
};

TEST_F(ReleaseOrder, ANewRevisionOfAJobWaitsForTheRunningAttempt) {
  now(PutWorkload{migration("1")});
  plan_fully();
  const Ids first = attempts();
  for (const char* number : {"2", "3"}) {
    now(PutWorkload{migration(number)});
    plan_fully();
    EXPECT_EQ(attempts(), first);
    EXPECT_TRUE(waits("migrate", "starts when run 1 has ended"));
  }
  end_attempt(false);
  EXPECT_EQ(state.jobs.at("migrate").find(1)->state, RunState::Succeeded);
  EXPECT_EQ(state.jobs.at("migrate").find(2)->state, RunState::Replaced);
  EXPECT_EQ(state.placements.at(attempts().at(0)).run, 3U);
}

TEST_F(ReleaseOrder, AnOldRunIsNotRetriedAndItsTimeDoesNotCountForTheNext) {
  WorkloadSpec job = migration("1");
  job.job->retries = 3;
  job.job->timeout = 60s;
  now(PutWorkload{job});
  plan_fully();
  now(PutWorkload{version(job, "2")});
  wall += 50s;
  end_attempt(true);
  EXPECT_EQ(state.jobs.at("migrate").find(1)->state, RunState::Replaced);
  wall += 50s;
  plan_fully();
  EXPECT_EQ(state.placements.at(attempts().at(0)).run, 2U);
}

TEST_F(ReleaseOrder, OverlapReplacesTheRunningAttemptOrAllowsASecond) {
  now(PutWorkload{migration("1")});
  plan_fully();
  now(PutWorkload{migration("2", Overlap::Allow)});
  plan_fully();
  EXPECT_EQ(attempts().size(), 2U);
  now(PutWorkload{migration("3", Overlap::Replace)});
  EXPECT_EQ(stopped().size(), 2U);
}

TEST_F(ReleaseOrder, OverlapReplaceEndsAHungRunThatANewRevisionWaitsFor) {
  now(PutWorkload{migration("1")});
  plan_fully();
  now(PutWorkload{migration("2")});
  now(PutWorkload{migration("2", Overlap::Replace)});
  EXPECT_EQ(stopped(), Ids{1});
  EXPECT_EQ(state.jobs.at("migrate").running(), 1U);
}

TEST_F(ReleaseOrder, TheNewestRunDecidesEvenIfAnOlderOneEndsLater) {
  for (const char* number : {"1", "2"}) {
    now(PutWorkload{migration(number, Overlap::Allow)});
    plan_fully();
  }
  now(PutWorkload{after_migration(spec("web", 1), "2")});
  InstanceStatus failed = state.placements.at(2).status;
  failed.phase = Phase::Done;
  failed.failed = true;
  now(ReportInstances{{failed}});
  plan_fully();
  wall += 1s;
  end_attempt(false);
  EXPECT_EQ(copies("web"), Ids{});
}

TEST_F(ReleaseOrder, EachRunHasTheTimeoutOfItsOwnRevisionForItself) {
  WorkloadSpec job = migration("1");
  job.job->timeout = 60s;
  now(PutWorkload{job});
  plan_fully();
  job.job->timeout = 5s;
  now(PutWorkload{version(job, "2")});
  wall += 30s;
  EXPECT_TRUE(plans_nothing());
  for (int step = 0; step < 2; ++step) {  // run 1 times out, and its process is slow to end
    wall += 31s;
    plan_fully();
  }
  is(1, Phase::Stopped);
  plan_fully();
  EXPECT_EQ(attempts(), Ids{2});
}

TEST_F(ReleaseOrder, AnAfterThatNothingProvidesFailsTheRolloutAtItsDeadline) {
  run(spec("web", 1));
  now(PutWorkload{after_migration(spec("web", 1), "2")});
  for (int minute = 0; minute < 12; ++minute, wall += 1min) plan_fully();
  EXPECT_EQ(state.workloads.at("web").roll.rollback_to, 1U);
}

TEST_F(ReleaseOrder, OnlyRetryRunsAFailedJobAgainAndTheDeadlineWaitsForIt) {
  fail_second_migration(spec("web", 2));
  for (int minute = 0; minute < 30; ++minute, wall += 1min) plan_fully();
  EXPECT_TRUE(waits("web", "starts after migrate"));
  now(PutWorkload{migration("2")});
  plan_fully();
  EXPECT_EQ(attempts(), Ids{});
  now(PutWorkload{migration("2"), "", true});
  plan_fully();
  end_attempt(false);
  finish();
  EXPECT_EQ(state.workloads.at("web").revision, 2U);
  EXPECT_EQ(state.workloads.at("web").roll.stage, Stage::Done);
}

TEST_F(ReleaseOrder, AWaitingRolloutDoesNotBlockTheRepairOfAnExclusiveInstance) {
  fail_second_migration(exclusive("app"));
  fails(where("app").at(0));
  plan_fully();
  const Placement& newest = state.placements.at(state.next_instance - 1);
  EXPECT_EQ(std::tuple(newest.workload, newest.revision, newest.lost),
            std::tuple("app", 1U, false));
}

TEST_F(ReleaseOrder, AWaitingRolloutDoesNotLeaveANewNodeWithoutItsInstance) {
  WorkloadSpec everywhere = spec("app", 1);
  everywhere.on_every_node = true;
  fail_second_migration(everywhere);
  up("n4");
  const std::vector<PlaceInstance> placed = decided<PlaceInstance>();
  ASSERT_EQ(placed.size(), 1U);
  EXPECT_EQ(placed[0].revision, 1U);
}

TEST_F(ReleaseOrder, AnInstanceThatRunsOnceEndsBeforeItsSuccessorStarts) {
  WorkloadSpec once = spec("once", 1);
  once.restart.when = RestartWhen::Never;
  run(version(once, "1"));
  now(PutWorkload{version(once, "2")});
  plan_fully();
  EXPECT_EQ(state.next_instance, 2U);
  is(1, Phase::Stopped);
  EXPECT_EQ(decided<PlaceInstance>().size(), 1U);
}

TEST_F(ReleaseOrder, ARenamedExclusiveWorkloadStartsWhenTheOldInstanceHasEnded) {
  run(version(exclusive("billing"), "1"));
  now(ApplyManifest{.workloads = {{version(exclusive("invoices"), "1")}},
                    .prune = PruneLabel{"stack", "shop"}});
  EXPECT_TRUE(plans_nothing());
  EXPECT_TRUE(waits("invoices", "of the deleted workload billing"));
  is(1, Phase::Stopped);
  EXPECT_EQ(decided<PlaceInstance>().size(), 1U);
  EXPECT_FALSE(state.workloads.at("invoices").follows_pruned);
}

TEST_F(ReleaseOrder, PruningRefusesWhatTheFilesStillNeed) {
  WorkloadSpec db = version(spec("db", 1), "1");
  db.port = 5432;
  now(PutWorkload{db});
  for (const auto needs : {&WorkloadSpec::after, &WorkloadSpec::uses}) {
    WorkloadSpec web = version(spec("web", 1), "1");
    web.*needs = {"db"};
    const auto outcome = tried({.workloads = {{web}}, .prune = PruneLabel{"stack", "shop"}});
    ASSERT_FALSE(outcome);
    EXPECT_NE(outcome.error().text.find("web needs db, which would be pruned"), std::string::npos);
  }
  // Another workload may take over the service.
  WorkloadSpec web = version(spec("web", 1), "1");
  web.uses = {"db"};
  db.name = "db2";
  db.service.emplace().name = "db";
  EXPECT_TRUE(tried({.workloads = {{web}, {db}}, .prune = PruneLabel{"stack", "shop"}}));
}

}  // namespace
}  // namespace muster::failover
