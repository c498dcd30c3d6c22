// What a restore does to heartbeat checks.
#include "failover/consensus/found_anew.h"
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
  ASSERT_LT(ping_deadline(state.checks.at("backup")), wall);
  state = found_anew(state, {"n1", 1, {"10.0.0.1", 7947}, wall, "a snapshot"});
  EXPECT_GE(ping_deadline(state.checks.at("backup")), wall + 1h);
  EXPECT_EQ(state.checks.at("backup").state, CheckState::Passing);
}

}  // namespace
}  // namespace muster::failover
