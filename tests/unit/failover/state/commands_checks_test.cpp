// Heartbeat checks after a restore, dependencies between checks, and planned downtime.
#include "failover/consensus/found_anew.h"
#include "health/checks/heartbeat.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using CheckCommands = StateTest;

TEST_F(CheckCommands, AHeartbeatWaitsAFullPeriodAfterARestore) {
  CheckSpec backup;
  backup.name = "backup";
  backup.probe.kind = ProbeKind::Heartbeat;
  backup.probe.period = 1h;
  backup.probe.failure_threshold = 1;
  ASSERT_TRUE(put(PutCheck{backup}));
  ASSERT_TRUE(put(PingCheck{"backup"}));
  wall += 24h;
  ASSERT_LT(health::ping_deadline(state.checks.at("backup")), wall);
  state = found_anew(state, {"n1", 1, {"10.0.0.1", 7947}, wall, "a snapshot"});
  EXPECT_GE(health::ping_deadline(state.checks.at("backup")), wall + 1h);
  EXPECT_EQ(state.checks.at("backup").state, CheckState::Passing);
}

TEST_F(CheckCommands, ASecondStartDoesNotPostponeTheDeadlineOfARun) {
  CheckSpec backup{.name = "backup"};
  backup.probe.kind = ProbeKind::Heartbeat;
  ASSERT_TRUE(put(PutCheck{backup}));
  ASSERT_TRUE(put(PingCheck{"backup", JobEvent::Started}));
  const WallTime deadline = health::run_deadline(state.checks.at("backup"));
  wall += 1h;
  ASSERT_TRUE(put(PingCheck{"backup", JobEvent::Started}));
  EXPECT_EQ(health::run_deadline(state.checks.at("backup")), deadline);
}

PutCheck check_depending_on(const char* name, std::vector<std::string> dependencies) {
  CheckSpec spec{.name = name, .depends_on = std::move(dependencies)};
  spec.probe.kind = ProbeKind::File;
  return {std::move(spec)};
}

TEST_F(CheckCommands, DependenciesExistAndFormNoCycle) {
  EXPECT_FALSE(put(check_depending_on("shop", {"gateway"})));
  ASSERT_TRUE(put(check_depending_on("gateway", {})));
  ASSERT_TRUE(put(check_depending_on("switch", {"gateway"})));
  ASSERT_TRUE(put(check_depending_on("shop", {"switch", "gateway"})));
  EXPECT_FALSE(put(check_depending_on("gateway", {"shop"})));
  EXPECT_FALSE(put(DeleteCheck{"switch"}));
  EXPECT_TRUE(put(DeleteCheck{"shop"}));
  EXPECT_TRUE(put(DeleteCheck{"switch"}));
}

TEST_F(CheckCommands, ADependencyOnAWorkloadNeedsNewMastersAndOutlivesTheWorkload) {
  rules = kRelease0_11;
  ASSERT_TRUE(put(PutWorkload{spec("db", 1)}));
  const Result<Outcome> refused = put(check_depending_on("shop", {"db"}));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().text.find("upgrade all masters"), std::string::npos);
  rules = kRelease0_12;
  ASSERT_TRUE(put(check_depending_on("shop", {"db"})));
  ASSERT_TRUE(put(StopWorkload{"db"}));
  ASSERT_FALSE(state.workloads.contains("db"));
  EXPECT_TRUE(put(check_depending_on("front", {"shop"})));
  EXPECT_TRUE(put(DeleteCheck{"front"}));
  EXPECT_TRUE(put(check_depending_on("shop", {"db"})));
  EXPECT_FALSE(put(check_depending_on("front", {"db"})));
}

TEST_F(CheckCommands, TheTimesOfAChangeAreIgnoredWhileAMasterIsOlder) {
  rules = kRelease0_11;
  ASSERT_TRUE(put(check_depending_on("shop", {})));
  const CheckChange plain{"shop", index, CheckState::Failing, "", {{"n1", CheckState::Failing}}};
  CheckChange dated = plain;
  dated.began_at = dated.seen_at = dated.votes[0].failing_since = dated.votes[0].seen_at = wall;
  ClusterState older = state;
  ASSERT_TRUE(put(ChangeChecks{{dated}}));
  Command command{ChangeChecks{{plain}}, wall};
  command.version = rules;
  ASSERT_TRUE(apply(older, index, command));
  EXPECT_EQ(state.checks.at("shop"), older.checks.at("shop"));
}

TEST_F(CheckCommands, DeletingADowntimeKeepsOnlyItsPastPart) {
  ASSERT_TRUE(put(check_depending_on("shop", {})));
  const WallTime start = wall + 1h;
  const SilenceRecord downtime{.matchers = {{"check", MatchKind::Equal, "shop"}},
                               .starts = start,
                               .ends = start + 4h,
                               .created_by = "",
                               .comment = "",
                               .is_downtime = true};
  ASSERT_TRUE(put(PutSilence{"work", downtime}));
  wall = start + 1h;
  ASSERT_TRUE(put(DeleteSilence{"work"}));
  const TimeSpans& planned = state.checks.at("shop").planned;
  EXPECT_FALSE(is_within(planned, start - 1min));
  EXPECT_TRUE(is_within(planned, start + 59min));
  EXPECT_FALSE(is_within(planned, start + 61min));
}

}  // namespace
}  // namespace muster::failover
