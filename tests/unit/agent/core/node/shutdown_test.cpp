#include "agent/core/node/shutdown.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct ShutdownStepsTest : NodePartsFixture {
  Shutdown shutdown{membership.swim(), session, supervisor, effects, now};
};

TEST_F(ShutdownStepsTest, AnIdleAgentLeavesAtOnce) {
  EXPECT_EQ(shutdown.deadline(), kNever);
  shutdown.request_leave(nullptr, now);
  EXPECT_TRUE(shutdown.leaving());
  EXPECT_EQ(shutdown.step(nullptr, now), Shutdown::Step::Advanced);
  EXPECT_EQ(shutdown.step(nullptr, now), Shutdown::Step::None);
  shutdown.finish_leaving(shutdown.deadline());
  EXPECT_TRUE(effects.halted());
}

TEST_F(ShutdownStepsTest, ARestartWaitsForTheConfirmation) {
  connect();
  shutdown.request_restart(10s, nullptr, now);
  const ShutdownNotice notice = sent<ShutdownNotice>().at(0);
  EXPECT_EQ(notice.return_within_ms, 10'000U);
  EXPECT_EQ(shutdown.step(nullptr, now), Shutdown::Step::None);
  EXPECT_FALSE(shutdown.on_leases_answered(now, now));

  shutdown.on_confirmed(notice, now);
  EXPECT_FALSE(shutdown.on_leases_answered(now - 1ms, now));
  EXPECT_TRUE(shutdown.on_leases_answered(now, now));
  EXPECT_EQ(shutdown.step(nullptr, now), Shutdown::Step::Restart);
}

TEST_F(ShutdownStepsTest, ARestartWaitsForAnElectionAndNotifiesTheNewCoordinator) {
  shutdown.on_coordinator_lost(now);
  shutdown.request_restart(10s, nullptr, now);
  EXPECT_EQ(shutdown.step(nullptr, now), Shutdown::Step::None);
  EXPECT_EQ(shutdown.deadline(), now + 3s);
  connect();
  shutdown.on_registered();
  EXPECT_EQ(sent<ShutdownNotice>().size(), 1U);
  EXPECT_EQ(shutdown.step(nullptr, now + 3s), Shutdown::Step::Restart);
}

}  // namespace
}  // namespace muster::agent
