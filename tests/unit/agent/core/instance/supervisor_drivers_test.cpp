// Tests instances whose driver does more than start a process: the driver also restarts them, and
// reports when they can serve.
#include "base/model/legacy_texts.h"
#include "supervisor_fixture.h"

namespace muster::agent {
namespace {

struct SupervisorDrivers : SupervisorTest {
  static rpc::Assignment unit() {
    rpc::Assignment made = run(1);
    made.spec.driver = "systemd";
    return made;
  }
  void started_as(Progress progress) {
    begin();
    assign({unit()});
    saved(1);
    supervisor->on(ProcessStarted{1, 1, 100, 5, progress}, now);
    take();
  }
  void changed(std::int64_t pid, Progress progress, std::uint32_t restarts = 0,
               const std::string& why = "") {
    supervisor->on(
        ProcessChanged{1, pid, static_cast<std::uint64_t>(pid) + 1, progress, restarts, why}, now);
    take();
  }
  void ended(std::int64_t pid, ProcessExited::Next next) {
    supervisor->on(ProcessExited{1, pid, true, "exit 1", next}, now);
    take();
  }
};

TEST_F(SupervisorDrivers, AnInstanceIsNotReadyUntilItsDriverReportsItUp) {
  started_as(Progress::Starting);
  EXPECT_EQ(phase(), Phase::Starting);
  EXPECT_EQ(status().pid, 100);
  EXPECT_EQ(supervisor->deadline(), kNever) << "no probe and no restart";
  supervisor->on(ProcessChanged{1, 100, 5, Progress::Up}, now);
  EXPECT_EQ(phase(), Phase::Ready);
}

TEST_F(SupervisorDrivers, TheStatusShowsTheProgressOfAStart) {
  begin();
  assign({unit()});
  saved(1);
  supervisor->on(ProcessChanged{1, 0, 0, Progress::Starting, 0, "pulls nginx"}, now);
  take();
  EXPECT_EQ(phase(), Phase::Starting);
  EXPECT_EQ(status().why, "pulls nginx");
  EXPECT_EQ(only<StatusChanged>().size(), 1U);
  supervisor->on(ProcessChanged{1, 0, 0, Progress::Starting, 0, "pulls nginx"}, now);
  take();
  EXPECT_TRUE(effects.empty());
  started(1, 1, 100);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().why, "");
}

TEST_F(SupervisorDrivers, ProbesBeginWhenTheInstanceIsUpAndRestartWithANewProcess) {
  rpc::Assignment probed = unit();
  probed.spec.liveness = delayed_probe(1);
  begin();
  assign({probed});
  saved(1);
  supervisor->on(ProcessStarted{1, 1, 100, 101, Progress::Starting}, now);
  EXPECT_EQ(supervisor->deadline(), kNever);
  changed(100, Progress::Up);
  tick_at(now + 1s);
  ASSERT_EQ(only<RunProbe>().size(), 1U);
  const RunProbe of_the_first = only<RunProbe>()[0];
  changed(100, Progress::Up);  // a repeated report
  EXPECT_TRUE(effects.empty());
  changed(102, Progress::Up, 1);
  check(of_the_first, false);
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(phase(), Phase::Ready);
}

TEST_F(SupervisorDrivers, TheAgentDoesNotRestartAnInstanceThatItsDriverRestarts) {
  started_as(Progress::Up);
  now += 10s;
  changed(0, Progress::Restarting, 0, "exit 1");
  EXPECT_EQ(phase(), Phase::Backoff);
  EXPECT_EQ(status().why, "exit 1");
  EXPECT_EQ(supervisor->deadline(), kNever);
  changed(101, Progress::Starting, 1);
  changed(101, Progress::Up);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().restarts, 1U);
  EXPECT_EQ(status().pid, 101);
}

TEST_F(SupervisorDrivers, TheDriversRemarkIsShownWhileTheInstanceIsReady) {
  rpc::Assignment probed = unit();
  probed.spec.readiness = probe(1);
  begin();
  assign({probed});
  saved(1);
  supervisor->on(ProcessStarted{1, 1, 100, 101}, now);
  changed(100, Progress::Up, 0, "it is enabled");
  EXPECT_EQ(status().why, "");
  next();
  check(only<RunProbe>()[0], true);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().why, "it is enabled");
  changed(100, Progress::Up);
  EXPECT_EQ(status().why, "");
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(only<StatusChanged>().size(), 1U);
}

TEST_F(SupervisorDrivers, ANewMainProcessIsSaved) {
  started_as(Progress::Up);
  changed(101, Progress::Up);
  ASSERT_EQ(only<SaveInstance>().size(), 1U);
  EXPECT_EQ(only<SaveInstance>()[0].stored.pid, 101);
  EXPECT_EQ(only<SaveInstance>()[0].stored.start_time, 102U);
}

TEST_F(SupervisorDrivers, AnExitIsSavedSoThatNoAgentAdoptsTheInstance) {
  started_as(Progress::Up);
  ended(100, ProcessExited::Next::Policy);
  ASSERT_EQ(only<SaveInstance>().size(), 2U);  // the exit, and the gap that no coordinator knows
  EXPECT_EQ(only<SaveInstance>()[0].stored.start_time, 0U);
  EXPECT_EQ(only<SaveInstance>()[1].stored.assignment.gaps.size(), 1U);
  saved(1);
  saved(1);
  EXPECT_EQ(phase(), Phase::Backoff);
}

TEST_F(SupervisorDrivers, AnInstanceWithoutAMainProcessCanBeStopped) {
  started_as(Progress::Up);
  changed(0, Progress::Restarting);
  assign({});
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  EXPECT_EQ(only<SignalProcess>()[0].spec.driver, "systemd");
  EXPECT_EQ(phase(), Phase::Stopping);
  ended(0, ProcessExited::Next::Policy);
  EXPECT_TRUE(supervisor->instances().empty());
}

TEST_F(SupervisorDrivers, DriverReportsDoNotDelayAStop) {
  started_as(Progress::Up);
  assign({run(1, Wanted::Stop)});
  changed(0, Progress::Ending);
  EXPECT_EQ(phase(), Phase::Stopping);
  changed(0, Progress::Up);
  EXPECT_EQ(phase(), Phase::Stopping);
  ended(0, ProcessExited::Next::GiveUp);
  EXPECT_EQ(phase(), Phase::Stopped);
}

TEST_F(SupervisorDrivers, AFinishedInstanceIsNotRestartedRegardlessOfThePolicy) {
  started_as(Progress::Up);
  ended(100, ProcessExited::Next::Nothing);
  EXPECT_EQ(phase(), Phase::Done);
  EXPECT_FALSE(status().failed);
  EXPECT_EQ(supervisor->deadline(), kNever);
}

TEST_F(SupervisorDrivers, AnInstanceThatItsDriverGaveUpOnIsRetriedAfterALongDelay) {
  started_as(Progress::Up);
  ended(100, ProcessExited::Next::GiveUp);
  EXPECT_EQ(phase(), Phase::Refused);
  EXPECT_EQ(supervisor->deadline(), now + 300s);
}

TEST_F(SupervisorDrivers, DriverReportsAfterAnExitAreIgnored) {
  started_as(Progress::Up);
  ended(100, ProcessExited::Next::Policy);
  changed(101, Progress::Up);
  EXPECT_EQ(phase(), Phase::Backoff);
  ended(0, ProcessExited::Next::Policy);
  EXPECT_EQ(supervisor->deadline(), now + 10s);
}

TEST_F(SupervisorDrivers, TheNextAgentWatchesAnInstanceWithoutAMainProcess) {
  RecoveredInstance found;
  found.stored = {unit(), 0, 7, 3};
  found.running = true;
  begin({found});
  ASSERT_EQ(only<WatchProcess>().size(), 1U);
  EXPECT_EQ(only<WatchProcess>()[0].spec.driver, "systemd");
  ended(0, ProcessExited::Next::Policy);
  EXPECT_EQ(phase(), Phase::Backoff);
}

TEST_F(SupervisorDrivers, AUnitThatSomebodyHasStoppedIsStartedAfterMaxDelay) {
  started_as(Progress::Up);
  changed(0, Progress::Stopped);
  EXPECT_EQ(phase(), Phase::Backoff);
  ASSERT_EQ(supervisor->deadline(), now + 300s);
  next();
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  ended(0, ProcessExited::Next::GiveUp);
  EXPECT_EQ(only<StartProcess>().size(), 1U);
  EXPECT_EQ(status().restarts, 0U);
}

TEST_F(SupervisorDrivers, AStoppedUnitStartsWhenItsWorkloadIsManagedAgain) {
  started_as(Progress::Up);
  rpc::Assignment item = run(1);
  item.unmanaged = true;
  assign({item});
  changed(0, Progress::Stopped);
  item.unmanaged = false;
  assign({item});
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  ended(0, ProcessExited::Next::GiveUp);
  EXPECT_EQ(only<StartProcess>().size(), 1U);
}

TEST_F(SupervisorDrivers, AWorkerThatExitsWithZeroStaysReadyAndCountsNoRestart) {
  running(run(1));
  for (std::int64_t pid = 100; pid < 105; ++pid) {
    now += 2s;
    exited(pid, false, "exit 0");
    ASSERT_EQ(phase(), Phase::Ready);
    started(1, only<StartProcess>().at(0).attempt, pid + 1);
  }
  EXPECT_EQ(status().restarts, 0U);
  EXPECT_FALSE(status().failures);
  EXPECT_EQ(status().why, kKeepsExiting);
}

}  // namespace
}  // namespace muster::agent
