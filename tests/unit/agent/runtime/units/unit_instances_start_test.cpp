// Tests the start of units and commands.
#include "agent/runtime/units/unit_instances.h"
#include "unit_instances_fixture.h"

namespace muster::agent {
namespace {

TEST_F(UnitInstancesTest, AUnitIsReadThenStartedAndReadyWhenItIsActive) {
  start(kUnit);
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  ASSERT_EQ(ordered<StartUnit>().size(), 1U);
  EXPECT_TRUE(events.empty());
  queued(kUnit);
  ASSERT_EQ(reported<ProcessStarted>().size(), 1U) << "so that it can be stopped while it starts";
  EXPECT_EQ(reported<ProcessStarted>()[0].progress, Progress::Starting);
  UnitState waits = state_of(kUnit, "inactive", "dead", 100);
  waits.job = 12;
  signalled(kUnit, waits);
  EXPECT_TRUE(events.empty());
  signalled(kUnit, state_of(kUnit, "activating", "start", 100));
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].pid, 100);
  EXPECT_EQ(reported<ProcessChanged>()[0].progress, Progress::Starting);
  signalled(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_EQ(reported<ProcessChanged>()[0].progress, Progress::Up);
  signalled(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(events.empty()) << "systemd repeats unchanged values";
}

TEST_F(UnitInstancesTest, AUnitThatRunsAlreadyIsTakenOver) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(ordered<StartUnit>().empty());
  ASSERT_EQ(reported<ProcessStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessStarted>()[0].pid, 100);
  EXPECT_EQ(reported<ProcessStarted>()[0].progress, Progress::Up);
}

TEST_F(UnitInstancesTest, AUnitThatSystemdCannotLoadIsRefusedWithTheReason) {
  const std::pair<const char*, const char*> cases[] = {{"not-found", "there is no unit db.service"},
                                                       {"masked", "systemctl unmask db.service"},
                                                       {"bad-setting", "systemd-analyze verify"},
                                                       {"error", "systemd-analyze verify"}};
  for (const auto& [load, why] : cases) {
    start(kUnit);
    UnitState state = state_of(kUnit, "inactive", "dead");
    state.load = load;
    read(kUnit, state);
    ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U) << load;
    EXPECT_EQ(reported<ProcessNotStarted>()[0].error.code, Code::InvalidArgument);
    EXPECT_NE(reported<ProcessNotStarted>()[0].error.text.find(why), std::string::npos) << load;
    EXPECT_TRUE(orders.empty());
  }
}

TEST_F(UnitInstancesTest, AnAliasAndTheAgentsOwnUnitAreRefused) {
  start(kUnit);
  read(kUnit, state_of("postgresql.service", "active", "running", 100));
  ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessNotStarted>()[0].error.text,
            "db.service is another name of postgresql.service: set unit to that");
  start(kUnit);
  read(kUnit, state_of(kUnit, "active", "running", 4711));
  ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessNotStarted>()[0].error.text, "db.service is this agent itself");
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitInstancesTest, ACommandHasStartedWhenItIsExecuted) {
  start("");
  UnitState none;
  none.load = "not-found";
  none.active = "inactive";
  read(kCommand, none);
  ASSERT_EQ(ordered<StartCommand>().size(), 1U);
  queued(kCommand);
  signalled(kCommand, state_of(kCommand, "activating", "start", 100));
  EXPECT_TRUE(events.empty());
  signalled(kCommand, state_of(kCommand, "active", "running", 100));
  job_ended();
  ASSERT_EQ(reported<ProcessStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessStarted>()[0].pid, 100);
  EXPECT_EQ(reported<ProcessStarted>()[0].progress, Progress::Up);
}

TEST_F(UnitInstancesTest, ACommandThatCannotBeExecutedIsRefusedAndForgotten) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  signalled(kCommand, failed(kCommand, 203));
  job_ended("failed");
  ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessNotStarted>()[0].error.text,
            "there is no command /bin/web, or it cannot be run");
  EXPECT_EQ(ordered<ForgetFailure>().size(), 1U);
}

TEST_F(UnitInstancesTest, ACommandThatFailsBeforeItsJobEndsHasRun) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  signalled(kCommand, failed(kCommand, 3));
  job_ended("failed");
  EXPECT_EQ(reported<ProcessStarted>().size(), 1U);
  read(kCommand, failed(kCommand, 3));
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_TRUE(reported<ProcessExited>()[0].failed);
}

TEST_F(UnitInstancesTest, AUnitThatCannotBeReadIsNotStarted) {
  start(kUnit);
  EXPECT_TRUE(instances.on_unreadable(kUnit, "no such name"));
  take();
  ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessNotStarted>()[0].error, (Error{Code::InvalidArgument, "no such name"}));
}

TEST_F(UnitInstancesTest, ARunningUnitThatCannotBeReadCausesNoEvent) {
  running(kUnit);
  EXPECT_FALSE(instances.on_unreadable(kUnit, "not now"));
  take();
  EXPECT_TRUE(events.empty());
}

TEST_F(UnitInstancesTest, AUnitThatSystemdRefusesToQueueIsNotStarted) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  instances.on_queued(kUnit, fail(Code::PermissionDenied, "may be requested by dependency only"));
  take();
  ASSERT_EQ(reported<ProcessNotStarted>().size(), 1U);
  EXPECT_EQ(reported<ProcessNotStarted>()[0].error.code, Code::PermissionDenied);
}

}  // namespace
}  // namespace muster::agent
