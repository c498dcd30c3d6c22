#include "agent/runtime/units/unit_instances.h"

#include "unit_instances_fixture.h"

namespace muster::agent {
namespace {

using Next = ProcessExited::Next;

// --- exits ---

TEST_F(UnitInstancesTest, ASignalledExitIsConfirmedByARead) {
  running(kUnit);
  signalled(kUnit, failed(kUnit, 3));  // as during a restart
  EXPECT_TRUE(events.empty());
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, failed(kUnit, 3));
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].pid, 100);
  EXPECT_TRUE(reported<ProcessExited>()[0].failed);
  EXPECT_EQ(reported<ProcessExited>()[0].how, "exit 3");
  EXPECT_EQ(reported<ProcessExited>()[0].next, Next::Policy);
}

TEST_F(UnitInstancesTest, ARestartBySystemdIsReportedAndCounted) {
  running(kUnit);
  signalled(kUnit, failed(kUnit, 3));
  UnitState waits = failed(kUnit, 3);
  waits.active = "activating";
  waits.sub = "auto-restart";
  waits.restart = "always";
  signalled(kUnit, waits);
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].progress, Progress::Restarting);
  EXPECT_EQ(reported<ProcessChanged>()[0].why, "exit 3; systemd starts it again");
  read(kUnit, waits);
  EXPECT_TRUE(events.empty());
  UnitState again = state_of(kUnit, "active", "running", 101);
  again.restarts = 1;
  signalled(kUnit, again);
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].restarts, 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].pid, 101);
}

TEST_F(UnitInstancesTest, AUnitThatSystemdRestartsAndThatStaysDownIsGivenUp) {
  running(kUnit);
  UnitState down = failed(kUnit, 3);
  down.restart = "always";
  read(kUnit, down);
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].next, Next::GiveUp);
}

TEST_F(UnitInstancesTest, AManualRestartIsNotAnExit) {
  running(kUnit);
  UnitState between = state_of(kUnit, "inactive", "dead");
  between.job = 12;
  signalled(kUnit, between);
  read(kUnit, between);
  EXPECT_TRUE(reported<ProcessExited>().empty());
  signalled(kUnit, state_of(kUnit, "active", "running", 101));
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].progress, Progress::Up);
}

TEST_F(UnitInstancesTest, AnActiveUnitWithoutAProcessHasCompleted) {
  running(kUnit);
  read(kUnit, state_of(kUnit, "active", "exited"));
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].next, Next::Nothing);
  EXPECT_FALSE(reported<ProcessExited>()[0].failed);
}

TEST_F(UnitInstancesTest, AnExclusiveActiveUnitWithoutAProcessRunsUntilItIsStopped) {
  WorkloadSpec spec = spec_of(kUnit);
  spec.exclusive = true;
  instances.watch(WatchProcess{7, 100, 1, spec});
  read(kUnit, state_of(kUnit, "active", "exited"));
  EXPECT_TRUE(reported<ProcessExited>().empty());
  stop(kUnit);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
}

TEST_F(UnitInstancesTest, TheFailureOfACommandNeedsNoConfirmingRead) {
  running("");
  signalled(kCommand, failed(kCommand, 3));
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].how, "exit 3");
  EXPECT_TRUE(ordered<ReadUnit>().empty());
  EXPECT_EQ(ordered<ForgetFailure>().size(), 1U);
}

TEST_F(UnitInstancesTest, TheExitStatusOfACommandIsKeptAfterSystemdForgetsIt) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  UnitState succeeded = state_of(kCommand, "inactive", "dead");
  succeeded.exit_code = 1;
  signalled(kCommand, succeeded);  // before its start is reported
  job_ended();
  EXPECT_EQ(reported<ProcessStarted>().size(), 1U);
  UnitState none;
  none.load = "not-found";
  none.active = "inactive";
  none.result = "success";
  read(kCommand, none);
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].how, "exit 0");
  EXPECT_FALSE(reported<ProcessExited>()[0].failed);
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitInstancesTest, AJobThatStaysActiveIsStoppedAndItsResultSurvivesAReconnect) {
  running("");
  UnitState succeeded = state_of(kCommand, "active", "exited");
  succeeded.exit_code = 1;
  signalled(kCommand, succeeded);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
  EXPECT_TRUE(events.empty());
  signalled(kCommand, succeeded);
  EXPECT_TRUE(orders.empty());
  instances.on_lost();
  instances.on_connected();
  read(kCommand, succeeded);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U) << "the order may have been lost";
  instances.on_lost();
  instances.on_connected();
  UnitState none;
  none.active = "inactive";
  read(kCommand, none);
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].how, "exit 0");
  EXPECT_FALSE(reported<ProcessExited>()[0].failed);
}

TEST_F(UnitInstancesTest, AStartWithAnUnmetConditionIsReportedAsAnExit) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  queued(kUnit);
  signalled(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(events.empty()) << "it waits in the queue";
  UnitState unmet = state_of(kUnit, "inactive", "dead");
  unmet.condition = 0;
  job_ended();
  read(kUnit, unmet);
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_TRUE(reported<ProcessExited>()[0].failed);
  EXPECT_EQ(reported<ProcessExited>()[0].how,
            "not started: a condition of its unit is not met on this node");
}

TEST_F(UnitInstancesTest, TheExitStatusOfAnUnloadedUnitComesFromEarlierSignals) {
  UnitState unloaded = state_of(kUnit, "inactive", "dead");
  unloaded.tried_at = unloaded.condition = 0;
  running(kUnit);
  read(kUnit, unloaded);
  EXPECT_EQ(reported<ProcessExited>().at(0).how, "");
  running(kUnit);
  UnitState succeeded = state_of(kUnit, "inactive", "dead");
  succeeded.exit_code = 1;
  signalled(kUnit, succeeded);
  signalled(kUnit, unloaded);  // another client's query makes systemd signal empty values
  read(kUnit, unloaded);
  EXPECT_EQ(reported<ProcessExited>().at(0).how, "exit 0");
  EXPECT_FALSE(reported<ProcessExited>().at(0).failed);
}

TEST_F(UnitInstancesTest, TheKillReasonIsReported) {
  for (const std::string result : {"oom-kill", "watchdog", "timeout"}) {
    running(kUnit);
    UnitState killed = failed(kUnit, 9);
    killed.exit_code = 2;
    killed.result = result;
    read(kUnit, killed);
    EXPECT_EQ(reported<ProcessExited>().at(0).how, result + ", signal 9");
  }
}

TEST_F(UnitInstancesTest, ReadinessEndsWhenSystemdDeactivatesTheUnit) {
  running(kUnit);
  signalled(kUnit, state_of(kUnit, "reloading", "reload", 100));
  EXPECT_TRUE(events.empty());
  signalled(kUnit, state_of(kUnit, "deactivating", "stop-sigterm", 100));
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].progress, Progress::Ending);
}

// --- stopping ---

TEST_F(UnitInstancesTest, AnInstalledUnitIsStoppedButNotKilled) {
  running(kUnit);
  stop(kUnit);
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
  stop(kUnit, Signal::Kill);
  EXPECT_TRUE(ordered<KillUnit>().empty());
  signalled(kUnit, state_of(kUnit, "deactivating", "stop-sigterm", 100));
  EXPECT_TRUE(events.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  ASSERT_EQ(reported<ProcessExited>().size(), 1U);
  EXPECT_EQ(reported<ProcessExited>()[0].pid, 100) << "the last reported pid";
}

TEST_F(UnitInstancesTest, ACommandIsKilledWhenItsTimeIsUp) {
  running("");
  stop("");
  stop("", Signal::Kill);
  EXPECT_EQ(ordered<KillUnit>().size(), 1U);
}

TEST_F(UnitInstancesTest, AStopBeforeTheFirstReadCancelsTheStartWithoutOrders) {
  start(kUnit);
  stop(kUnit);
  EXPECT_TRUE(orders.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(orders.empty());
  EXPECT_EQ(reported<ProcessNotStarted>().size(), 1U);
}

TEST_F(UnitInstancesTest, AnInstanceStoppedWhileWaitingForItsUnitNeverStarts) {
  running(kUnit);
  start(kUnit, 8);
  stop(kUnit, Signal::Terminate, 8);
  EXPECT_EQ(reported<ProcessNotStarted>().at(0).instance, 8U);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitInstancesTest, StoppingAnUnknownInstanceReportsAnExit) {
  stop(kUnit);
  EXPECT_EQ(reported<ProcessExited>().size(), 1U);
}

TEST_F(UnitInstancesTest, TheNextInstanceOfAUnitWaitsForThePreviousToExit) {
  running(kUnit);
  stop(kUnit);
  start(kUnit, 8);
  EXPECT_TRUE(orders.empty());
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(reported<ProcessExited>().size(), 1U);
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(ordered<StartUnit>().size(), 1U);
}

// --- connections, reloads and other agents ---

TEST_F(UnitInstancesTest, ALostConnectionCausesNoEventAndDelaysAStop) {
  running(kUnit);
  instances.on_lost();
  stop(kUnit);
  EXPECT_TRUE(orders.empty());
  EXPECT_TRUE(events.empty());
  instances.on_connected();
  take();
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_EQ(ordered<StopUnit>().size(), 1U) << "the stop was requested while disconnected";
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(ordered<StopUnit>().empty());
}

TEST_F(UnitInstancesTest, AnUnansweredStartIsRepeatedAfterAReconnect) {
  start(kUnit);
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  instances.on_reloaded();
  take();
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_TRUE(ordered<StartUnit>().empty()) << "the answer is on its way";
  instances.on_lost();
  instances.on_connected();
  take();
  read(kUnit, state_of(kUnit, "inactive", "dead"));
  EXPECT_EQ(ordered<StartUnit>().size(), 1U);
}

TEST_F(UnitInstancesTest, AReloadRereadsEveryUnitAndChangesNothing) {
  running(kUnit);
  instances.on_reloaded();  // the reload starts
  instances.on_reloaded();  // the reload has finished
  take();
  EXPECT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, state_of(kUnit, "active", "running", 100));
  EXPECT_TRUE(events.empty());
  EXPECT_TRUE(orders.empty());
}

TEST_F(UnitInstancesTest, AJobWhoseEndIsNotSignalledDoesNotBlockTheStart) {
  start("");
  read(kCommand, state_of(kCommand, "inactive", "dead"));
  queued(kCommand);
  instances.on_reloaded();
  read(kCommand, state_of(kCommand, "active", "running", 100));
  EXPECT_EQ(reported<ProcessStarted>().at(0).pid, 100);
}

TEST_F(UnitInstancesTest, ManyUnitsAreReadFewAtATimeAndFirstThoseWhoseProcessIsGone) {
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

TEST_F(UnitInstancesTest, TheNextAgentWatchesARunningUnit) {
  instances.watch(WatchProcess{7, 100, 5, spec_of(kUnit)});
  take();
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.restarts = 5;
  read(kUnit, state);
  EXPECT_TRUE(events.empty());
  read(kUnit, state_of(kUnit, "active", "running", 102));
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_EQ(reported<ProcessChanged>()[0].restarts, 0U);
}

TEST_F(UnitInstancesTest, AnEnabledUnitGetsAWarningUnlessItRunsOnEveryNode) {
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.file = "enabled";
  start(kUnit);
  read(kUnit, state);
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  EXPECT_NE(reported<ProcessChanged>()[0].why.find("`systemctl disable db.service`"),
            std::string::npos);
  WorkloadSpec everywhere = spec_of("agent.service");
  everywhere.on_every_node = true;
  instances.start(StartProcess{8, 1, everywhere, {}});
  state.id = "agent.service";
  read("agent.service", state);
  EXPECT_TRUE(reported<ProcessChanged>().empty());
}

TEST_F(UnitInstancesTest, TheWarningForAGeneratedUnitDoesNotSuggestDisablingIt) {
  UnitState state = state_of(kUnit, "active", "running", 100);
  state.file = "enabled-runtime";
  start(kUnit);
  read(kUnit, state);
  ASSERT_EQ(reported<ProcessChanged>().size(), 1U);
  const std::string why = reported<ProcessChanged>()[0].why;
  EXPECT_NE(why.find("generator"), std::string::npos);
  EXPECT_EQ(why.find("systemctl disable"), std::string::npos);
}

// --- stops by others ---

TEST_F(UnitInstancesTest, AUnitThatSomebodyStopsIsAwaited) {
  running(kUnit);
  UnitState ending = state_of(kUnit, "deactivating", "stop-sigterm", 100);
  ending.job = 12;
  const auto stop_by_hand = [&](const UnitState& end) {
    signalled(kUnit, ending);
    signalled(kUnit, end);
    read(kUnit, end);
    EXPECT_TRUE(reported<ProcessExited>().empty());
    EXPECT_EQ(reported<ProcessChanged>().at(0).progress, Progress::Stopped);
    signalled(kUnit, end);
    EXPECT_TRUE(orders.empty() && events.empty());
  };
  stop_by_hand(state_of(kUnit, "inactive", "dead"));
  signalled(kUnit, state_of(kUnit, "active", "running", 101));
  EXPECT_EQ(reported<ProcessChanged>().at(0).progress, Progress::Up);
  stop_by_hand(failed(kUnit, 143));  // as Java ends
  stop(kUnit);
  ASSERT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kUnit, failed(kUnit, 143));
  EXPECT_EQ(reported<ProcessExited>().size(), 1U);
}

TEST_F(UnitInstancesTest, ACrashDuringAReloadIsNoStop) {
  running(kUnit);
  UnitState ending = failed(kUnit, 3);
  ending.active = "deactivating";
  ending.job = 12;
  signalled(kUnit, ending);
  read(kUnit, failed(kUnit, 3));
  EXPECT_EQ(reported<ProcessExited>().size(), 1U);
}

TEST_F(UnitInstancesTest, ARestartAfterAnExitWithZeroIsCountedOnlyIfTheRunWasShort) {
  running(kUnit);
  UnitState again = state_of(kUnit, "active", "running", 101);
  for (const auto& [micros, counted] : {std::pair(2'000'000U, 0U), std::pair(5'000U, 1U)}) {
    UnitState waits = state_of(kUnit, "activating", "auto-restart");
    waits.restarts = again.restarts++;
    waits.active_until = micros;
    signalled(kUnit, waits);
    signalled(kUnit, again);
    EXPECT_EQ(reported<ProcessChanged>().at(0).restarts, counted);
  }
}

TEST_F(UnitInstancesTest, NeitherABoundUnitNorAOneshotUnitIsAwaited) {
  for (const bool is_bound : {true, false}) {
    running(kUnit);
    if (!is_bound) signalled(kUnit, state_of(kUnit, "activating", "start", 100));
    UnitState ending = state_of(kUnit, "deactivating", "stop-post");
    ending.job = 12;
    ending.bound_to = is_bound ? "other.service" : "";
    signalled(kUnit, ending);
    read(kUnit, state_of(kUnit, "inactive", "dead"));
    EXPECT_EQ(reported<ProcessExited>().size(), 1U) << is_bound;
  }
}

}  // namespace
}  // namespace muster::agent
