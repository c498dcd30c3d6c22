#include "agent/runtime/workloads/unit_instances.h"

#include "unit_instances_fixture.h"

namespace muster::agent {
namespace {

using Next = ProcessExited::Next;

// --- ending ---

TEST_F(UnitCopiesTest, ThatAUnitHasEndedIsReadBeforeItIsBelieved) {
  running(kUnit);
  signalled(kUnit, failed(kUnit, 3));  // as on the way to a restart
  EXPECT_TRUE(events.empty());
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, failed(kUnit, 3));
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].pid, 100);
  EXPECT_TRUE(told<ProcessExited>()[0].failed);
  EXPECT_EQ(told<ProcessExited>()[0].how, "exit 3");
  EXPECT_EQ(told<ProcessExited>()[0].next, Next::Policy);
}

TEST_F(UnitCopiesTest, WhatSystemdRestartsIsSaidToBeRestartedAndCounted) {
  running(kUnit);
  signalled(kUnit, failed(kUnit, 3));
  UnitState waits = failed(kUnit, 3);
  waits.active = "activating";
  waits.sub = "auto-restart";
  waits.restart = "always";
  signalled(kUnit, waits);
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].progress, Progress::Restarting);
  EXPECT_EQ(told<ProcessChanged>()[0].why, "exit 3; systemd starts it again");
  read(kUnit, waits);
  EXPECT_TRUE(events.empty());
  UnitState again = state_of(kUnit, "active", "running", 101);
  again.restarts = 1;
  signalled(kUnit, again);
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].restarts, 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].pid, 101);
}

TEST_F(UnitCopiesTest, AUnitThatSystemdRestartsAndThatStaysDownIsGivenUp) {
  running(kUnit);
  UnitState down = failed(kUnit, 3);
  down.restart = "always";
  read(kUnit, down);
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].next, Next::GiveUp);
}

TEST_F(UnitCopiesTest, AUnitThatSomebodyRestartsHasNotEnded) {
  running(kUnit);
  UnitState between = state_of(kUnit, "inactive", "dead");
  between.job = 12;
  signalled(kUnit, between);
  read(kUnit, between);
  EXPECT_TRUE(told<ProcessExited>().empty());
  signalled(kUnit, state_of(kUnit, "active", "running", 101));
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].progress, Progress::Up);
}

TEST_F(UnitCopiesTest, WhatStaysActiveWithoutAProcessHasDoneItsWork) {
  running(kUnit);
  read(kUnit, state_of(kUnit, "active", "exited"));
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].next, Next::Nothing);
  EXPECT_FALSE(told<ProcessExited>()[0].failed);
}

TEST_F(UnitCopiesTest, WhatIsExclusiveAndStaysActiveWithoutAProcessRunsUntilItIsStopped) {
  WorkloadSpec spec = spec_of(kUnit);
  spec.exclusive = true;
  copies.watch(WatchProcess{7, 100, 1, spec});
  read(kUnit, state_of(kUnit, "active", "exited"));
  EXPECT_TRUE(told<ProcessExited>().empty());
  stop(kUnit);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
}

TEST_F(UnitCopiesTest, TheEndOfACommandNeedsNoSecondLook) {
  running("");
  signalled(kCommand, failed(kCommand, 3));
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].how, "exit 3");
  EXPECT_TRUE(ordered<ReadUnit>().empty());
  EXPECT_EQ(ordered<ForgetFailure>().size(), 1U);
}

TEST_F(UnitCopiesTest, HowACommandEndedIsKnownThoughSystemdForgetsIt) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  UnitState well = state_of(kCommand, "inactive", "dead");
  well.exit_code = 1;
  signalled(kCommand, well);  // before it is said to have started
  job_ended();
  EXPECT_EQ(told<ProcessStarted>().size(), 1U);
  UnitState none;
  none.load = "not-found";
  none.active = "inactive";
  none.result = "success";
  read(kCommand, none);
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].how, "exit 0");
  EXPECT_FALSE(told<ProcessExited>()[0].failed);
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitCopiesTest, AJobThatStaysActiveIsStoppedAndItsEndOutlastsTheConnection) {
  running("");
  UnitState well = state_of(kCommand, "active", "exited");
  well.exit_code = 1;
  signalled(kCommand, well);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
  EXPECT_TRUE(events.empty());
  signalled(kCommand, well);
  EXPECT_TRUE(orders.empty());
  copies.on_lost();
  copies.on_connected();
  read(kCommand, well);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U) << "the order may have been lost";
  copies.on_lost();
  copies.on_connected();
  UnitState none;
  none.active = "inactive";
  read(kCommand, none);
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].how, "exit 0");
  EXPECT_FALSE(told<ProcessExited>()[0].failed);
}

TEST_F(UnitCopiesTest, AStartThatComesToNothingIsAnEnd) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  queued(kUnit);
  signalled(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(events.empty()) << "it waits in the queue";
  UnitState unmet = state_of(kUnit, "inactive", "dead");
  unmet.condition = 0;
  job_ended();
  read(kUnit, unmet);
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_TRUE(told<ProcessExited>()[0].failed);
  EXPECT_EQ(told<ProcessExited>()[0].how,
            "not started: a condition of its unit is not met on this node");
}

TEST_F(UnitCopiesTest, OfAUnitThatSystemdHasUnloadedOnlyWhatWasSignalledIsKnown) {
  UnitState unloaded = state_of(kUnit, "inactive", "dead");
  unloaded.tried_at = unloaded.condition = 0;
  running(kUnit);
  read(kUnit, unloaded);
  EXPECT_EQ(told<ProcessExited>().at(0).how, "");
  running(kUnit);
  UnitState well = state_of(kUnit, "inactive", "dead");
  well.exit_code = 1;
  signalled(kUnit, well);
  signalled(kUnit, unloaded);  // somebody else has asked for it
  read(kUnit, unloaded);
  EXPECT_EQ(told<ProcessExited>().at(0).how, "exit 0");
  EXPECT_FALSE(told<ProcessExited>().at(0).failed);
}

TEST_F(UnitCopiesTest, WhyItWasKilledIsKept) {
  for (const std::string result : {"oom-kill", "watchdog", "timeout"}) {
    running(kUnit);
    UnitState killed = failed(kUnit, 9);
    killed.exit_code = 2;
    killed.result = result;
    read(kUnit, killed);
    EXPECT_EQ(told<ProcessExited>().at(0).how, result + ", signal 9");
  }
}

TEST_F(UnitCopiesTest, ReadinessEndsWhenSystemdEndsIt) {
  running(kUnit);
  signalled(kUnit, state_of(kUnit, "reloading", "reload", 100));
  EXPECT_TRUE(events.empty());
  signalled(kUnit, state_of(kUnit, "deactivating", "stop-sigterm", 100));
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].progress, Progress::Ending);
}

// --- stopping ---

TEST_F(UnitCopiesTest, StoppingIsTheUnitsOwnBusinessAndOnlyCommandsAreKilled) {
  running(kUnit);
  stop(kUnit);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
  stop(kUnit, Signal::Kill);
  EXPECT_TRUE(ordered<KillUnit>().empty());
  signalled(kUnit, state_of(kUnit, "deactivating", "stop-sigterm", 100));
  EXPECT_TRUE(events.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  ASSERT_EQ(told<ProcessExited>().size(), 1U);
  EXPECT_EQ(told<ProcessExited>()[0].pid, 100) << "that was last said";
}

TEST_F(UnitCopiesTest, ACommandIsKilledWhenItsTimeIsUp) {
  running("");
  stop("");
  stop("", Signal::Kill);
  EXPECT_EQ(ordered<KillUnit>().size(), 1U);
}

TEST_F(UnitCopiesTest, WhatIsStoppedBeforeItsUnitIsReadTouchesNoUnitAndIsAnswered) {
  start(kUnit);
  stop(kUnit);
  EXPECT_TRUE(orders.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(orders.empty());
  EXPECT_EQ(told<ProcessNotStarted>().size(), 1U);
}

TEST_F(UnitCopiesTest, WhatIsStoppedWhileItWaitsForItsUnitNeverStarts) {
  running(kUnit);
  start(kUnit, 8);
  stop(kUnit, Signal::Terminate, 8);
  EXPECT_EQ(told<ProcessNotStarted>().at(0).instance, 8U);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitCopiesTest, WhatIsNotThereHasEnded) {
  stop(kUnit);
  EXPECT_EQ(told<ProcessExited>().size(), 1U);
}

TEST_F(UnitCopiesTest, TheNextCopyOfAUnitWaitsForTheLastToEnd) {
  running(kUnit);
  stop(kUnit);
  start(kUnit, 8);
  EXPECT_TRUE(orders.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(told<ProcessExited>().size(), 1U);
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(ordered<StartUnit>().size(), 1U);
}

// --- connections, reloads and other agents ---

TEST_F(UnitCopiesTest, ALostConnectionSaysNothingOfACopy) {
  running(kUnit);
  copies.on_lost();
  stop(kUnit);
  EXPECT_TRUE(orders.empty());
  EXPECT_TRUE(events.empty());
  copies.on_connected();
  take();
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_EQ(ordered<StopUnit>().size(), 1U) << "it was asked for while nobody could hear it";
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(ordered<StopUnit>().empty());
}

TEST_F(UnitCopiesTest, AStartWithoutAnAnswerIsAskedForAgain) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  copies.on_reloaded();
  take();
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(ordered<StartUnit>().empty()) << "the answer is on its way";
  copies.on_lost();
  copies.on_connected();
  take();
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(ordered<StartUnit>().size(), 1U);
}

TEST_F(UnitCopiesTest, AReloadHasEveryUnitReadAndChangesNothing) {
  running(kUnit);
  copies.on_reloaded();  // it begins
  copies.on_reloaded();  // it has ended
  take();
  EXPECT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(events.empty());
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitCopiesTest, AJobWhoseEndIsNotSignalledHoldsNothingUp) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  copies.on_reloaded();
  read(kCommand, state_of(kCommand, "active", "running", 100));
  EXPECT_EQ(told<ProcessStarted>().at(0).pid, 100);
}

TEST_F(UnitCopiesTest, ManyUnitsAreReadFewAtATimeAndFirstThoseWhoseProcessIsGone) {
  UnitInstances many({"lab", 4711, [](std::int64_t pid) { return pid != 99; }});
  for (InstanceId id = 1; id <= 100; ++id) {
    many.watch(WatchProcess{id, static_cast<std::int64_t>(id), 5, spec_of("web@.service")});
  }
  many.on_connected();
  std::vector<std::string> asked;
  while (!(orders = many.take_orders()).empty()) {
    EXPECT_LE(orders.size(), 3U);
    for (const ReadUnit& one : ordered<ReadUnit>()) {
      asked.push_back(one.unit);
      many.on_read(one.unit, state_of(one.unit, "active", "running", 1));
    }
  }
  ASSERT_EQ(asked.size(), 100U);
  EXPECT_EQ(asked.front(), "web@99.service");
}

TEST_F(UnitCopiesTest, TheNextAgentWatchesWhatItFinds) {
  copies.watch(WatchProcess{7, 100, 5, spec_of(kUnit)});
  take();
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.restarts = 5;
  read(kUnit, state);
  EXPECT_TRUE(events.empty());
  read(kUnit, state_of(kUnit, "active", "running", 102));
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_EQ(told<ProcessChanged>()[0].restarts, 0U);
}

TEST_F(UnitCopiesTest, AnEnabledUnitIsRemarkedOnUnlessItIsWantedEverywhere) {
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.file = "enabled";
  start(kUnit);
  read(kUnit, state);
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  EXPECT_NE(told<ProcessChanged>()[0].why.find("`systemctl disable db.service`"),
            std::string::npos);
  WorkloadSpec everywhere = spec_of("agent.service");
  everywhere.on_every_node = true;
  copies.start(StartProcess{8, 1, everywhere, {}});
  state.id = "agent.service";
  read("agent.service", state);
  EXPECT_TRUE(told<ProcessChanged>().empty());
}

TEST_F(UnitCopiesTest, NobodyIsToldToDisableWhatAGeneratorEnables) {
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.file = "enabled-runtime";
  start(kUnit);
  read(kUnit, state);
  ASSERT_EQ(told<ProcessChanged>().size(), 1U);
  const std::string why = told<ProcessChanged>()[0].why;
  EXPECT_NE(why.find("generator"), std::string::npos);
  EXPECT_EQ(why.find("systemctl disable"), std::string::npos);
}

}  // namespace
}  // namespace muster::agent
