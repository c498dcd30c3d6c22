#include "supervisor_fixture.h"

namespace muster::agent {
namespace {

struct HooksTest : SupervisorTest {
  static rpc::Assignment hooked(bool post_start, bool pre_stop) {
    rpc::Assignment item = run(1);
    if (post_start) item.spec.post_start = {"/bin/init"};
    if (pre_stop) item.spec.pre_stop = {"/bin/drain"};
    return item;
  }
  RunHook only_hook(Hook which) {
    const auto hooks = only<RunHook>();
    EXPECT_EQ(hooks.size(), 1U);
    if (hooks.empty()) return {};
    EXPECT_EQ(hooks[0].hook, which);
    return hooks[0];
  }
  bool terminated() {
    const auto signals = only<SignalProcess>();
    return signals.size() == 1 && signals[0].signal == Signal::Terminate;
  }
};

// --- postStart ---

TEST_F(HooksTest, AnInstanceIsReadyAfterItsPostStartHasSucceeded) {
  rpc::Assignment item = hooked(true, false);
  item.spec.startup = probe(1);
  running(item);
  const RunHook hook = only_hook(Hook::PostStart);
  EXPECT_EQ(hook.timeout, 10min);
  EXPECT_EQ(hook.env.at("MUSTER_WORKLOAD"), "web");
  EXPECT_EQ(phase(), Phase::Running);
  EXPECT_EQ(status().why, "postStart runs");
  ASSERT_EQ(only<SaveInstance>().size(), 1U);
  EXPECT_TRUE(only<SaveInstance>()[0].stored.post_start_due);
  tick_at(now + 60s);
  EXPECT_TRUE(only<RunProbe>().empty()) << "it has not started yet";
  hook_ended(hook, true);
  EXPECT_FALSE(only<SaveInstance>().at(0).stored.post_start_due);
  next();
  ASSERT_EQ(only<RunProbe>().size(), 1U) << "however long the hook took";
  EXPECT_EQ(only<RunProbe>()[0].role, ProbeRole::Startup);
  check(only<RunProbe>()[0], true);
  EXPECT_EQ(phase(), Phase::Ready);
}

TEST_F(HooksTest, AFailedPostStartStopsTheInstanceAsAFailedStart) {
  rpc::Assignment item = hooked(true, false);
  item.spec.restart.when = RestartWhen::OnFailure;
  running(item);
  hook_ended(only_hook(Hook::PostStart), false, "/bin/init: exit 4: no table");
  EXPECT_TRUE(terminated());
  exited(100, false, "exit 0");
  EXPECT_EQ(phase(), Phase::Backoff);
  EXPECT_EQ(status().why, "postStart failed: /bin/init: exit 4: no table");
  next();
  started(1, 2, 101);
  only_hook(Hook::PostStart);  // for the new process
}

TEST_F(HooksTest, AHookWhoseDriverNeverAnswersHasFailed) {
  running(hooked(true, false));
  tick_at(now + 10min);
  EXPECT_TRUE(only<SignalProcess>().empty());
  tick_at(now + 500ms);
  EXPECT_TRUE(terminated());
  EXPECT_EQ(only<EndHook>().size(), 1U);
  EXPECT_EQ(status().why, "postStart failed: it did not end in time");
}

TEST_F(HooksTest, AnExitDuringAHookKillsTheHookAndKeepsTheExitReason) {
  running(hooked(true, false));
  const RunHook hook = only_hook(Hook::PostStart);
  exited(100, true, "exit 3");
  ASSERT_EQ(only<EndHook>().size(), 1U);
  EXPECT_EQ(only<EndHook>()[0].id, hook.id);
  hook_ended(hook, false);
  EXPECT_EQ(status().why, "exit 3");
}

TEST_F(HooksTest, TheNextAgentRepeatsPostStartOnlyIfItWasInterrupted) {
  workloads::StoredInstance stored{hooked(true, false), 100, 5, 0, true};
  supervisor.emplace("lab", "n1", "10.0.0.1", wall, rng,
                     std::vector<RecoveredInstance>{{stored, true, 3s}}, now);
  take();
  EXPECT_EQ(phase(), Phase::Running);
  hook_ended(only_hook(Hook::PostStart), true);
  EXPECT_EQ(phase(), Phase::Ready);
  stored.post_start_due = false;
  supervisor.emplace("lab", "n1", "10.0.0.1", wall, rng,
                     std::vector<RecoveredInstance>{{stored, true, 3s}}, now);
  take();
  EXPECT_TRUE(only<RunHook>().empty());
  EXPECT_EQ(phase(), Phase::Ready);
}

// --- preStop ---

TEST_F(HooksTest, APreStopComesBeforeSigtermAndItsTimeCountsWithinTheGrace) {
  running(hooked(false, true));
  assign({run(1, Wanted::Stop)});
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(phase(), Phase::Stopping);
  const RunHook hook = only_hook(Hook::PreStop);
  EXPECT_EQ(hook.timeout, 3s) << "two of five seconds are left for SIGTERM";
  const Instant stopped_at = now;
  now += 1s;
  hook_ended(hook, true);
  EXPECT_TRUE(terminated());
  EXPECT_EQ(supervisor->deadline(), stopped_at + 5s);
  next();
  EXPECT_EQ(only<SignalProcess>().at(0).signal, Signal::Kill);
  exited(100, true, "signal 9");
  EXPECT_EQ(phase(), Phase::Stopped);
  EXPECT_EQ(status().why, "signal 9");
}

TEST_F(HooksTest, AFailedPreStopIsReportedAndDoesNotPreventTheStop) {
  running(hooked(false, true));
  assign({run(1, Wanted::Stop)});
  hook_ended(only_hook(Hook::PreStop), false, "no such program");
  EXPECT_TRUE(terminated());
  exited(100, false, "exit 0");
  EXPECT_EQ(phase(), Phase::Stopped);
  EXPECT_EQ(status().why, "exit 0; preStop failed: no such program");
}

TEST_F(HooksTest, APreStopRunsOnceEvenIfTheStopIsRequestedAgain) {
  rpc::Assignment item = hooked(false, true);
  item.spec.liveness = delayed_probe(1);
  running(item);
  next();
  check(only<RunProbe>()[0], false);
  const RunHook hook = only_hook(Hook::PreStop);
  EXPECT_TRUE(only<SignalProcess>().empty());
  assign({run(1, Wanted::Stop)});
  EXPECT_TRUE(only<RunHook>().empty());
  EXPECT_TRUE(only<SignalProcess>().empty());
  hook_ended(hook, true);
  EXPECT_TRUE(terminated());
  exited(100);
  EXPECT_EQ(phase(), Phase::Stopped);
}

TEST_F(HooksTest, AStopKillsARunningPostStartFirst) {
  running(hooked(true, true));
  const RunHook first = only_hook(Hook::PostStart);
  assign({run(1, Wanted::Stop)});
  EXPECT_EQ(only<EndHook>().at(0).id, first.id);
  only_hook(Hook::PreStop);
  hook_ended(first, true);
  EXPECT_EQ(phase(), Phase::Stopping);
  EXPECT_TRUE(only<SignalProcess>().empty());
}

TEST_F(HooksTest, WithoutGraceThereIsNoTimeForAPreStop) {
  rpc::Assignment item = hooked(false, true);
  item.spec.stop_grace = 0s;
  running(item);
  assign({run(1, Wanted::Stop)});
  EXPECT_TRUE(only<RunHook>().empty());
  EXPECT_TRUE(terminated());
}

}  // namespace
}  // namespace muster::agent
