#include "supervisor_fixture.h"

namespace muster::agent {
namespace {

// --- probes ---

TEST_F(SupervisorTest, IsReadyOnlyWhenItsProbeSaysSo) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  running(item);
  EXPECT_EQ(phase(), Phase::Running);
  next();
  ASSERT_EQ(only<RunProbe>().size(), 1U);
  EXPECT_EQ(only<RunProbe>()[0].probe.host, "10.0.0.1");
  EXPECT_EQ(only<RunProbe>()[0].probe.port, 8080);
  check(only<RunProbe>()[0], true);
  EXPECT_EQ(phase(), Phase::Ready);
  next();
  check(only<RunProbe>()[0], false);
  EXPECT_EQ(phase(), Phase::Running);
  EXPECT_EQ(status().why, "not ready: HTTP 500");
  EXPECT_EQ(status().pid, 100) << "readiness kills nothing";
}

TEST_F(SupervisorTest, ReportsOnceThatItsProbeOnlyTimesOut) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  running(item);
  const auto answer_after = [&](Duration took, bool passed) {
    do next();
    while (only<RunProbe>().empty());
    now += took;
    check(only<RunProbe>()[0], passed);
  };
  answer_after(0s, true);
  answer_after(500ms, false);
  ASSERT_FALSE(only<StatusChanged>().empty());
  EXPECT_EQ(only<StatusChanged>()[0].status.phase, Phase::Running);
  EXPECT_TRUE(only<StatusChanged>()[0].status.timed_out)
      << "else it would get no traffic for a moment";
  const InstanceStatus reported = status();
  for (int i = 0; i < 5; ++i) answer_after(500ms, false);
  EXPECT_TRUE(status() == reported);
  answer_after(10ms, false);
  ASSERT_FALSE(only<StatusChanged>().empty());
  EXPECT_FALSE(status().timed_out);
  answer_after(0s, true);
  answer_after(500ms, false);
  EXPECT_TRUE(status().timed_out);
  assign({}, 2);
  EXPECT_FALSE(status().timed_out) << "it is being stopped";
}

TEST_F(SupervisorTest, AFailedLivenessEndsItWithGraceThenKillThenBackOff) {
  rpc::Assignment item = run(1);
  item.spec.liveness = delayed_probe(2);
  running(item);
  for (int failures = 0; failures < 2; ++failures) {
    EXPECT_TRUE(only<SignalProcess>().empty());
    next();
    check(only<RunProbe>()[0], false);
  }
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  EXPECT_EQ(only<SignalProcess>()[0].signal, Signal::Terminate);
  EXPECT_EQ(supervisor->deadline(), now + 5s);
  next();
  EXPECT_EQ(only<SignalProcess>()[0].signal, Signal::Kill);
  exited(100, false, "exit 0");
  EXPECT_EQ(phase(), Phase::Backoff);
  EXPECT_EQ(status().why, "liveness probe failed: HTTP 500");
  next();
  EXPECT_EQ(only<StartProcess>().size(), 1U);
}

TEST_F(SupervisorTest, AnInstanceThatStaysReadyServesUntilItsLivenessProbeStopsIt) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  item.spec.liveness = delayed_probe(10);
  running(item);
  for (int step = 0; step < 100 && phase() != Phase::Stopping && !status().failures; ++step) {
    next();
    for (const RunProbe& asked : only<RunProbe>()) check(asked, asked.role == ProbeRole::Readiness);
  }
  ASSERT_TRUE(status().failures && status().failures->gaps.size() == 1);
  EXPECT_EQ(status().failures->gaps[0].from, wall.wall_at(now));
}

TEST_F(SupervisorTest, TheOutageOfAnInstanceThatHangsAndThenExitsBeginsWithItsFirstFailedProbe) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(3);
  running(item);
  for (const bool passes : {true, false}) {
    for (next(); only<RunProbe>().empty();) next();
    check(only<RunProbe>()[0], passes);
  }
  ASSERT_EQ(phase(), Phase::Ready);
  const WallTime failed_at = wall.wall_at(now);
  now += 300ms;
  exited(100, true, "exit 11");
  ASSERT_TRUE(status().failures && status().failures->gaps.size() == 1);
  EXPECT_EQ(status().failures->gaps[0].from, failed_at);
}

TEST_F(SupervisorTest, ACleanEndAfterAFailedLivenessIsAFailureAllTheSame) {
  rpc::Assignment item = run(1);
  item.spec.liveness = delayed_probe(1);
  item.spec.restart.when = RestartWhen::OnFailure;
  running(item);
  next();
  check(only<RunProbe>()[0], false);
  exited(100, false, "exit 0");
  EXPECT_EQ(phase(), Phase::Backoff);
}

TEST_F(SupervisorTest, NobodyAsksWhetherItLivesBeforeItHasStarted) {
  rpc::Assignment item = run(1);
  item.spec.startup = probe(30);
  item.spec.liveness = probe(1);
  running(item);
  EXPECT_EQ(phase(), Phase::Running) << "it has no readiness probe, and has not started";
  for (int i = 0; i < 20; ++i) {
    next();
    for (const RunProbe& asked : only<RunProbe>()) {
      EXPECT_EQ(asked.role, ProbeRole::Startup);
      check(asked, false);
    }
  }
  EXPECT_EQ(status().probe, "startup probe: HTTP 500");
  for (next(); only<RunProbe>().empty();) next();
  check(only<RunProbe>()[0], true);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().probe, "");
  next();
  ASSERT_EQ(only<RunProbe>().size(), 1U);
  EXPECT_EQ(only<RunProbe>()[0].role, ProbeRole::Liveness);
  check(only<RunProbe>()[0], false);
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
}

TEST_F(SupervisorTest, WhatDoesNotStartIsEndedWithTheGraceOfThatProbe) {
  rpc::Assignment item = run(1);
  item.spec.startup = probe(2);
  item.spec.startup->termination_grace = 2s;
  running(item);
  const Instant began = now;
  do {  // extra checks come in between, and do not count
    next();
    check(only<RunProbe>()[0], false);
  } while (only<SignalProcess>().empty() && now - began < 1min);
  EXPECT_GE(now - began, item.spec.startup->period * 49 / 50);
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  EXPECT_EQ(only<SignalProcess>()[0].signal, Signal::Terminate);
  EXPECT_EQ(supervisor->deadline(), now + 2s);
  next();
  ASSERT_EQ(only<SignalProcess>().size(), 1U);
  EXPECT_EQ(only<SignalProcess>()[0].signal, Signal::Kill);
  exited(100, true, "signal 9");
  EXPECT_EQ(status().why, "startup probe failed: HTTP 500");
  EXPECT_EQ(phase(), Phase::Backoff);
}

TEST_F(SupervisorTest, WhatRunsForLongerThanAStartMayTakeHasStarted) {
  rpc::Assignment item = run(1);
  item.spec.startup = probe(3);
  item.spec.liveness = probe(1);
  for (const auto& [age, role] : {std::pair{2s, ProbeRole::Startup}, {4s, ProbeRole::Liveness}}) {
    begin({RecoveredInstance{{item, 100, 5, 0}, true, age}});
    next();
    ASSERT_EQ(only<RunProbe>().size(), 1U);
    EXPECT_EQ(only<RunProbe>()[0].role, role) << age.count();
  }
}

TEST_F(SupervisorTest, TheNextAgentDoesNotAskAgainWhetherAYoungCopyHasStarted) {
  rpc::Assignment item = run(1);
  item.spec.startup = probe(30);
  running(item);
  EXPECT_FALSE(only<SaveInstance>().at(0).stored.started);
  next();
  check(only<RunProbe>().at(0), true);
  begin({RecoveredInstance{only<SaveInstance>().at(0).stored, true, 2s}});
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(supervisor->deadline(), kNever);
}

TEST_F(SupervisorTest, AStartWhoseChecksOutlastTheirPeriodGoesOnUnderTheNextAgent) {
  rpc::Assignment item = run(1);
  item.spec.startup = probe(10);
  item.spec.startup->timeout = 5s;
  begin({RecoveredInstance{{item, 100, 5, 0}, true, 40s}});
  EXPECT_EQ(phase(), Phase::Running);
}

TEST_F(SupervisorTest, ADoomedProcessDoesNotBecomeReady) {
  rpc::Assignment item = run(1);
  item.spec.liveness = item.spec.readiness = delayed_probe(1);
  running(item);
  next();
  const auto asked = only<RunProbe>();
  ASSERT_EQ(asked.size(), 2U);
  check(asked[0].role == ProbeRole::Liveness ? asked[0] : asked[1], false);
  check(asked[0].role == ProbeRole::Readiness ? asked[0] : asked[1], true);
  EXPECT_EQ(phase(), Phase::Running);
}

TEST_F(SupervisorTest, ACheckThatCouldNotBeMadeKillsNothingAndIsCounted) {
  rpc::Assignment item = run(1);
  item.spec.liveness = delayed_probe(1);
  running(item);
  next();
  for (int attempt = 0; attempt < 4; ++attempt) {
    ASSERT_EQ(only<RunProbe>().size(), 1U) << attempt;
    check(only<RunProbe>()[0], CheckResult::NotMade);
    ASSERT_EQ(only<ProbeCounted>().size(), 1U);
    EXPECT_EQ(only<ProbeCounted>()[0].result, CheckResult::NotMade);
    EXPECT_TRUE(only<SignalProcess>().empty());
    next();
  }
  if (only<RunProbe>().empty()) next();  // the report of its blindness was due first
  check(only<RunProbe>().at(0), CheckResult::Failed);
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
}

TEST_F(SupervisorTest, ACopyThatIsNotReadySaysWhatItsProbeAnswersOnceForTheSameAnswer) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  running(item);
  const Instant began = now;
  int told = 0;
  while (now < began + 30s) {
    next();
    told += static_cast<int>(only<StatusChanged>().size());
    for (const RunProbe& asked : only<RunProbe>()) {
      check(asked, false);
      told += static_cast<int>(only<StatusChanged>().size());
    }
  }
  EXPECT_EQ(told, 1);
  EXPECT_EQ(status().probe, "HTTP 500");
  EXPECT_EQ(phase(), Phase::Running);
  for (next(); only<RunProbe>().empty();) next();
  check(only<RunProbe>()[0], true);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().probe, "");
}

TEST_F(SupervisorTest, AnswersThatKeepChangingAreToldLessAndLessOften) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  running(item);
  const Instant began = now;
  std::size_t told = 0;
  for (int answers = 0; now < began + 600s;) {
    next();
    told += only<StatusChanged>().size();
    for (const RunProbe& asked : only<RunProbe>()) {
      supervisor->on(ProbeEnded{asked.instance, asked.role, asked.id, CheckResult::Failed,
                                "answer " + std::to_string(++answers)},
                     now);
      take();
      told += only<StatusChanged>().size();
    }
  }
  EXPECT_GE(told, 10U);
  EXPECT_LE(told, 17U);  // after 1, 3, 7, ... 127 s, then every 64
}

TEST_F(SupervisorTest, ALivenessProbeThatCannotBeAskedIsSaidAndOverWhenItCan) {
  rpc::Assignment item = run(1);
  item.spec.liveness = probe(1);
  running(item);
  const Instant began = now;
  while (now < began + 5s) {
    next();
    for (const RunProbe& asked : only<RunProbe>()) check(asked, CheckResult::NotMade);
  }
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(status().why, "liveness unknown: HTTP 500");
  while (now < began + 15s) {
    next();
    for (const RunProbe& asked : only<RunProbe>()) check(asked, true);
  }
  EXPECT_EQ(status().why, "");
}

TEST_F(SupervisorTest, AStalledAgentKillsNothing) {
  rpc::Assignment item = run(1);
  item.spec.liveness = probe(1);
  running(item);
  next();
  tick_at(supervisor->deadline() + 501ms);
  EXPECT_TRUE(only<SignalProcess>().empty());
  EXPECT_EQ(only<RunProbe>().size(), 1U) << "it is asked anew";
}

TEST_F(SupervisorTest, AnAnswerThatAStalledAgentReadsLateIsNoFailure) {
  for (const bool passed : {false, true}) {
    rpc::Assignment item = run(1);
    item.spec.liveness = probe(1);
    running(item);
    next();
    const RunProbe asked = only<RunProbe>()[0];
    now = supervisor->deadline() + 501ms;
    check(asked, passed);
    EXPECT_TRUE(only<SignalProcess>().empty());
    next();
    EXPECT_EQ(only<RunProbe>().size(), 1U) << "it is asked anew";
  }
}

TEST_F(SupervisorTest, AnAnswerAboutTheProcessBeforeCountsForNothing) {
  rpc::Assignment item = run(1);
  item.spec.liveness = probe(1);
  item.spec.liveness->timeout = 60s;
  item.spec.liveness->period = 60s;
  running(item);
  next();
  const RunProbe old = only<RunProbe>()[0];
  exited(100);
  next();
  started(1, 2, 101);
  next();
  ASSERT_EQ(only<RunProbe>().size(), 1U);
  check(old, false);
  EXPECT_TRUE(only<SignalProcess>().empty());
}

// --- adoption ---

TEST_F(SupervisorTest, WhatRunsIsAdoptedAtOnceAndUntouched) {
  begin({{{run(1), 100, 5, 3}, true}});
  ASSERT_EQ(only<WatchProcess>().size(), 1U);
  EXPECT_EQ(only<WatchProcess>()[0].pid, 100);
  EXPECT_EQ(status().restarts, 3U);
  EXPECT_EQ(phase(), Phase::Ready);
  assign({run(1)});
  EXPECT_TRUE(effects.empty());
}

TEST_F(SupervisorTest, ReadinessOfAnAdoptedProcessIsAskedWithinASecondLivenessAfterItsDelay) {
  rpc::Assignment item = run(1);
  item.spec.liveness = probe(1);
  item.spec.readiness = probe(1);
  item.spec.liveness->initial_delay = 30s;
  item.spec.readiness->initial_delay = 30s;
  begin({{{item, 100, 5, 0}, true}});
  tick_at(now + 1s);
  ASSERT_EQ(only<RunProbe>().size(), 1U);
  EXPECT_EQ(only<RunProbe>()[0].role, ProbeRole::Readiness);
}

TEST_F(SupervisorTest, ANewAgentDoesNotAskAllItsCopiesAtTheSameMoment) {
  rpc::Assignment item = run(1);
  item.spec.readiness = probe(1);
  std::vector<RecoveredInstance> found;
  for (InstanceId id = 1; id <= 1000; ++id) {
    found.push_back({{item, 100, 5, 0}, true});
    found.back().stored.assignment.instance = id;
  }
  begin(found);
  std::size_t most = 0;
  std::size_t all = 0;
  for (const Instant end = now + 1s; supervisor->deadline() < end; all += only<RunProbe>().size()) {
    tick_at(std::max(supervisor->deadline(), now + 10ms));
    most = std::max(most, only<RunProbe>().size());
  }
  EXPECT_EQ(all, 1000U);
  EXPECT_LT(most, 30U);
}

TEST_F(SupervisorTest, HowAnAdoptedProcessEndedIsUnknownSoItCountsAsAFailure) {
  rpc::Assignment item = run(1);
  item.spec.restart.when = RestartWhen::OnFailure;
  begin({{{item, 100, 5, 0}, true}});
  exited(100, false, "");
  EXPECT_EQ(phase(), Phase::Backoff);
}

TEST_F(SupervisorTest, WhatRunsNoMoreIsStartedOnlyWhenItIsStillWanted) {
  begin({{{run(1), 100, 5, 3}, false}, {{run(2), 200, 5, 0}, false}});
  EXPECT_TRUE(effects.empty()) << "nobody has said yet what is wanted";
  EXPECT_EQ(supervisor->deadline(), now + 10s) << "it waits 10 s for a coordinator";
  assign({run(1)});
  ASSERT_EQ(only<SaveInstance>().size(), 1U);
  EXPECT_EQ(only<SaveInstance>()[0].stored.restarts, 4U);
  ASSERT_EQ(only<ForgetStored>().size(), 1U);
  EXPECT_EQ(only<ForgetStored>()[0].instance, 2U);
}

TEST_F(SupervisorTest, WhatRunsNoMoreAndShallStopIsForgotten) {
  begin({{{run(1), 100, 5, 0}, false}});
  assign({run(1, Wanted::Stop)});
  ASSERT_EQ(only<StatusChanged>().size(), 1U);
  EXPECT_EQ(only<StatusChanged>()[0].status.phase, Phase::Stopped);
  EXPECT_EQ(only<ForgetStored>().size(), 1U);
}

TEST_F(SupervisorTest, AnAdoptedProcessThatIsNotWantedAnyMoreIsStopped) {
  begin({{{run(1), 100, 5, 0}, true}});
  assign({});
  EXPECT_EQ(only<SignalProcess>().size(), 1U);
}

TEST_F(SupervisorTest, ARegistrationSaysEverythingThatRuns) {
  running(run(1));
  ASSERT_EQ(supervisor->statuses().size(), 1U);
  EXPECT_EQ(supervisor->statuses()[0].pid, 100);
}

TEST_F(SupervisorTest, ABusyMachineKillsNobodyAndSaysSoOnce) {
  rpc::Assignment item = run(1);
  item.spec.liveness = delayed_probe(1);
  running(item);
  const std::string why =
      "liveness probe fails, which does not count while this machine is short of CPU time";
  std::size_t told = 0;
  for (int i = 0; i < 60; ++i) {
    supervisor->on(Strained{{0ms, 1, 0, 0}}, now);
    next();
    told += only<StatusChanged>().size();
    for (const RunProbe& asked : only<RunProbe>()) {
      check(asked, false);
      EXPECT_TRUE(only<SignalProcess>().empty());
      told += only<StatusChanged>().size();
    }
  }
  EXPECT_EQ(status().why, why);
  EXPECT_EQ(phase(), Phase::Ready);
  EXPECT_EQ(told, 1U);
  tick_at(now + 10s);  // it is over
  check(only<RunProbe>().at(0), false);
  EXPECT_EQ(only<SignalProcess>().size(), 1U) << "it hangs";
}

}  // namespace
}  // namespace muster::agent
