// Tests the classes that Instance is composed of, without an Instance.
#include <gtest/gtest.h>

#include "agent/core/instance/instance.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct InstanceClassesTest : testing::Test {
  InstanceClassesTest() {
    assignment.instance = status.instance = 7;
    assignment.spec.name = "web";
    assignment.spec.port = 80;
  }

  Instant now{100s};
  WallAnchor wall;
  Rng rng{1};
  std::vector<InstanceEffect> effects;
  InstanceContext context{"lab", "n1", "10.0.0.1", wall, rng, effects};
  rpc::Assignment assignment;
  InstanceStatus status;
};

TEST_F(InstanceClassesTest, ADroppedHookIsKilledAndItsAnswerIgnored) {
  InstanceHooks hooks(context, assignment);
  hooks.begin(Hook::PostStart, {}, now + 1s, now);
  const std::uint64_t id = get<RunHook>(effects.at(0)).id;
  hooks.drop();
  EXPECT_EQ(get<EndHook>(effects.at(1)).id, id);
  hooks.begin(Hook::PreStop, {}, now + 1s, now);
  EXPECT_FALSE(hooks.on({7, id, true, ""}));
  EXPECT_EQ(hooks.on({7, id + 1, true, ""}), Hook::PreStop);
}

TEST_F(InstanceClassesTest, AHeldPromoteRunsNothing) {
  InstanceHooks hooks(context, assignment);
  hooks.hold_promote(now + 1s);
  EXPECT_TRUE(hooks.is(Hook::Promote) && hooks.is_held());
  hooks.drop();
  EXPECT_TRUE(effects.empty());
}

TEST_F(InstanceClassesTest, TheReadinessProbeUsesTheInstancesPortAndGivesAVerdict) {
  constexpr auto kRole = health::ProbeRole::Readiness;
  assignment.spec.readiness.emplace();
  InstanceProbes probes(context, assignment);
  probes.begin(now, false, now);
  now = probes.deadline(false);
  const RunProbe order = get<RunProbe>(probes.tick(kRole, now).at(0));
  EXPECT_EQ(std::tuple(order.probe.host, order.probe.port), std::tuple("10.0.0.1", 80));
  ProbeEnded answer;
  answer.role = kRole;
  answer.result = health::CheckResult::Passed;
  answer.id = order.id + 1;
  EXPECT_FALSE(probes.on(answer, false, now));
  answer.id = order.id;
  ASSERT_TRUE(probes.on(answer, false, now));
  EXPECT_TRUE(std::get<InstanceProbes::Verdict>(probes.take_actions(kRole, now).at(0)).passing);
  EXPECT_EQ(probes.ready_at(), now);
}

TEST_F(InstanceClassesTest, AStartWaitsUntilItsFilesAreWrittenAndTheirDigestIsStored) {
  InstanceFiles files(context, assignment, status);
  files.begin(now);
  EXPECT_EQ(files.step({.awaits_start = true}, files.deadline()), InstanceFiles::Action::None);
  ASSERT_TRUE(holds_alternative<WriteFiles>(effects.at(0)));
  EXPECT_NE(files.why_not_ready(), "");
  FilesWritten done;
  done.written.complete = true;
  done.written.digest = 5;
  files.on(done, false, now);
  EXPECT_EQ(files.why_not_ready(), "");
  EXPECT_TRUE(files.on_start(now));
  EXPECT_EQ(assignment.files_seen, 5U);
  EXPECT_TRUE(files.is_storing());
}

TEST_F(InstanceClassesTest, AnUnfitInstanceBecomesAStandbyAgainUnlessItIsStillPromoted) {
  InstanceRole role(context, assignment, status);
  role.promote(Standing::Promoting, "");
  role.mark_unfit("promote failed", now);
  role.tick(now + 1min);
  role.step_back();
  EXPECT_EQ(status.standing, Standing::Unfit);
  EXPECT_FALSE(role.promoted());
  EXPECT_EQ(role.deadline(), now + 5s);
  role.tick(now + 5s);
  EXPECT_EQ(status.standing, Standing::Standby);
  EXPECT_EQ(role.deadline(), kNever);
}

TEST_F(InstanceClassesTest, TheWaitForALeaseIsReportedOnceAndOnlyByAReadyInstance) {
  InstanceRole role(context, assignment, status);
  status.standing = Standing::Standby;
  status.phase = Phase::Running;
  role.await_lease("waits");
  EXPECT_FALSE(role.reports_lease_wait());
  status.phase = Phase::Ready;
  role.await_lease("waits");
  role.await_lease("waits");
  EXPECT_TRUE(role.reports_lease_wait());
  EXPECT_EQ(effects.size(), 1U);
}

TEST_F(InstanceClassesTest, ADrainCountsFromWhenTheInstanceWasLastReady) {
  assignment.spec.service.emplace().listen = 8080;
  context.registered_at = now;
  InstanceDrain drain(context, assignment, status);
  EXPECT_FALSE(drain.make_request(false));
  status.phase = Phase::Ready;
  drain.follow_status(now);
  EXPECT_TRUE(drain.make_request(false));
  status.phase = Phase::Stopping;
  drain.follow_status(now + 1s);
  drain.follow_status(now + 2s);
  EXPECT_EQ(drain.earliest_end(), now + 1s + drain_of(assignment.spec));
}

TEST_F(InstanceClassesTest, AnInstanceThatOnlyTimesOutIsDrained) {
  assignment.spec.service.emplace();
  InstanceDrain drain(context, assignment, status);
  status.phase = Phase::Running;
  status.timed_out = true;
  drain.follow_status(now);
  status.timed_out = false;
  drain.follow_status(now + 9s);
  EXPECT_EQ(drain.earliest_end(), now + 9s + drain_of(assignment.spec));
}

TEST_F(InstanceClassesTest, WithoutACoordinatorTheConfirmationOfADrainIsAwaitedOnlyBriefly) {
  const InstanceDrain drain(context, assignment, status);
  context.alone_since = kNever;
  EXPECT_EQ(drain.unconfirmed_end(now + 30s), now + 30s);
  context.alone_since = now;
  EXPECT_EQ(drain.unconfirmed_end(now + 30s), now + 5s);
}

TEST_F(InstanceClassesTest, AWaitForAnExitCountsFromTheFirstKill) {
  ExitWait wait;
  wait.begin(now);
  wait.begin(now + 1s);
  EXPECT_EQ(wait.deadline(true), now + 2s);
  wait.mark_stuck();
  EXPECT_EQ(wait.deadline(true), now + 30s);
  EXPECT_EQ(wait.deadline(false), kNever);
  wait.end();
  EXPECT_FALSE(wait.is_stuck());
  EXPECT_EQ(wait.deadline(true), kNever);
}

struct SecretHistoryTest : InstanceClassesTest {
  void deliver(std::uint64_t version, const char* value) {
    assignment.pins = {Pin{FileSource::Secret, "password", version}};
    context.cache.items[config_item_name(assignment.pins[0])].bytes =
        std::make_shared<const std::string>(value);
    secrets.remember();
  }

  SecretHistory secrets{context.cache, assignment};
};

TEST_F(SecretHistoryTest, AReplacedValueStaysHiddenAfterARestart) {
  deliver(1, "hunter2");
  deliver(2, "swordfish");
  secrets.on_start();
  EXPECT_EQ(secrets.quotable("was hunter2, is swordfish."), "was <secret>, is <secret>.");
}

TEST_F(SecretHistoryTest, TheLogOfAnAdoptedProcessIsWithheldIfItsSecretHasChanged) {
  deliver(2, "swordfish");
  EXPECT_EQ(secrets.quotable("was hunter2"), "was hunter2");
  secrets.adopt();
  EXPECT_EQ(secrets.quotable("was hunter2"), "");
}

}  // namespace
}  // namespace muster::agent
