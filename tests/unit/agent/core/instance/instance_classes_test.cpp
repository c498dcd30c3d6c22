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
  probes.begin(now, false, false, now);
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

}  // namespace
}  // namespace muster::agent
