#include "health/checks/check_runner.h"

#include <gtest/gtest.h>

#include "base/serving/check_message.h"
#include "check_runner_fixture.h"

namespace muster::health {
namespace {

using namespace std::chrono_literals;
using enum CheckState;

TEST_F(CheckRunnerTest, ATargetThatFailsTwoOfThreeRunsFailsAndDoesNotFlap) {
  order();
  for (int i = 0; i < 10; ++i) run({Failing, Failing, Passing});
  for (int i = 0; i < 60; ++i) ASSERT_EQ(run({i % 3 == 2 ? Passing : Failing}).state, Failing) << i;
  const CheckReport report = run({Passing});
  EXPECT_EQ(std::pair(report.good_runs, report.runs), std::pair(31U, 91U));
  EXPECT_EQ(runs_in(report.recent).size(), kRecentRunsMax);
  for (int i = 0; i < 17; ++i) ASSERT_NE(run({Passing}).state, Passing) << i;
  EXPECT_EQ(run({Passing}).state, Passing);
}

TEST_F(CheckRunnerTest, ATargetThatFailsEveryThirdRunIsAWarning) {
  order();
  for (int i = 0; i < 10; ++i) run({Passing, Passing, Failing});
  for (int i = 0; i < 60; ++i) ASSERT_EQ(run({i % 3 == 2 ? Failing : Passing}).state, Warning) << i;
}

TEST_F(CheckRunnerTest, OneLongOutageEndsWithItsFirstGoodRun) {
  order();
  for (int i = 0; i < 50; ++i) run({Failing});
  EXPECT_EQ(run({Passing}).state, Passing);
  EXPECT_EQ(run({Failing, Passing, Passing}).state, Passing);
}

TEST_F(CheckRunnerTest, FailuresInPlannedDowntimeRunNoActionAndDoNotCountLater) {
  spec.on_failure = CheckAction{.run = {"/bin/repair"}};
  const WallTime start = wall.wall_at(now);
  runner.on_orders({.run = {{spec, 1, {}, {{start, start + 1min}}}}}, now);
  for (int i = 0; i < 10; ++i) run({Failing, Failing, Failing, Passing});
  for (int i = 0; i < 25; ++i) ASSERT_EQ(run({Passing}).state, Passing);
  EXPECT_TRUE(actions.empty());
  run({Failing, Failing, Failing});
  EXPECT_EQ(actions.size(), 1U);
}

TEST_F(CheckRunnerTest, AReportDatesItsStateFromTheFirstRunThatLedToIt) {
  spec.probe.success_threshold = 2;
  order();
  EXPECT_EQ(run({Passing, Failing, Passing, Failing, Failing, Failing}).age, 2s);
  EXPECT_EQ(run({Failing}).age, 3s);
  EXPECT_EQ(run({Passing, Passing}).age, 1s);
}

TEST_F(CheckRunnerTest, ANewOrderAfterDowntimeRunsAtOnceAndOneFailureDecides) {
  spec.probe.initial_delay = 10s;
  const TimeSpans planned{{wall.wall_at(now), wall.wall_at(now + 13s)}};
  runner.on_orders({.run = {{spec, 1, {}, planned}}}, now);
  advance(9500ms);
  run({Failing, Failing, Failing});
  runner.on_orders({.run = {{spec, 2, {}, planned}}}, now);
  runner.on(CheckEnded{spec.name, advance(10ms).at(0).run, {Failing}}, now);
  const CheckReport report = runner.take_reports(now + 1s).at(0).items.at(0);
  EXPECT_TRUE(report.decided && report.state == Failing && report.stamp == 2);
}

TEST_F(CheckRunnerTest, DowntimeKeepsTheLastUpdateOfATtlCheck) {
  spec.probe.kind = ProbeKind::Heartbeat;
  order();
  runner.on(TtlUpdated{spec.name}, now);
  runner.on_orders({.run = {{spec, 2, {}, {{wall.wall_at(now), wall.wall_at(now + 1s)}}}}}, now);
  const CheckReport report = runner.take_reports(now + 1s).at(0).items.at(0);
  EXPECT_TRUE(report.decided && report.state == Passing && report.stamp == 2);
}

TEST_F(CheckRunnerTest, AfterARetryACheckReturnsToItsOffsetInThePeriod) {
  spec.probe.period = 1h;
  order();
  runner.on(CheckEnded{spec.name, advance(1s).at(0).run, {Failing}}, now);
  runner.on(CheckEnded{spec.name, advance(30s).at(0).run, {Passing}}, now);
  EXPECT_TRUE(advance(1h - 32s).empty());
  EXPECT_EQ(advance(2s).size(), 1U);
}

TEST_F(CheckRunnerTest, ADailyCheckFailsWithinMinutes) {
  spec.probe.period = 24h;
  order();
  for (int failures = 0; failures < spec.probe.failure_threshold;) {
    ASSERT_LT(now, Instant(1h + 2min));
    for (const RunCheck& probe : advance(100ms)) {
      runner.on(CheckEnded{spec.name, probe.run, {Failing, "down"}}, now);
      ++failures;
    }
  }
  runner.on_registered(now);
  const CheckReport report = runner.take_reports(now).at(0).items.at(0);
  EXPECT_TRUE(report.decided);
  EXPECT_EQ(report.state, Failing);
}

TEST_F(CheckRunnerTest, RunsStoredChecksWhenNoCoordinatorAnswers) {
  CheckSpec with_secret{.name = "admin", .probe = spec.probe};
  ProbeOptions options;
  options.secret_headers = {{"Authorization", "token"}};
  with_secret.probe.options = options;
  runner.restore({{{spec, 1}}, {{with_secret, 1}}}, now);
  EXPECT_TRUE(advance(2900ms).empty());
  const std::vector<RunCheck> probes = advance(500ms);
  ASSERT_EQ(probes.size(), 1U);
  EXPECT_EQ(probes[0].order->spec.name, "shop");
}

TEST_F(CheckRunnerTest, ProgramsQueueForTheirFirstRunAndAreSpreadAfterIt) {
  spec.probe.kind = ProbeKind::Exec;
  spec.probe.period = 100s;
  for (int i = 0; i < 300; ++i) {
    spec.name = "plugin-" + std::to_string(i);
    order();
  }
  std::vector<RunCheck> probes = advance(1s);
  EXPECT_EQ(probes.size(), CheckRunner::kProgramsAtOnce);
  std::set<std::string> ran;
  const auto end_all = [&] {
    for (std::size_t i = 0; i < probes.size(); ++i) {
      ran.insert(probes[i].order->spec.name);
      runner.on(CheckEnded{probes[i].order->spec.name, probes[i].run, {Passing}}, now);
      take(probes);
    }
  };
  end_all();
  EXPECT_EQ(ran.size(), 300U);
  for (int tenth = 0; tenth < 20; ++tenth) {
    probes = advance(10s);
    EXPECT_LT(probes.size(), 50U);
    EXPECT_GT(probes.size(), 20U);
    end_all();
  }
}

TEST_F(CheckRunnerTest, AQuickProgramDoesNotWaitForAllHangingPrograms) {
  spec.probe.kind = ProbeKind::Exec;
  spec.probe.period = 10s;
  spec.name = "quick";
  order();
  const RunCheck first = advance(10ms).at(0);
  runner.on(CheckEnded{"quick", first.run, {}}, now);
  for (int i = 0; i < 600; ++i) {
    spec.name = "hangs-" + std::to_string(i);
    order();
  }
  const std::vector<RunCheck> hanging = advance(11s);
  ASSERT_EQ(hanging.size(), CheckRunner::kProgramsAtOnce);
  std::vector<RunCheck> next;
  for (const RunCheck& ended : {hanging[0], hanging[1]}) {
    runner.on(CheckEnded{ended.order->spec.name, ended.run, {}}, now);
    take(next);
  }
  ASSERT_EQ(next.size(), 2U);
  EXPECT_TRUE(next[0].order->spec.name == "quick" || next[1].order->spec.name == "quick");
}

struct CrowdedRunnerTest : CheckRunnerTest {
  // Takes all slots for network probes, so that the check `last` waits.
  CrowdedRunnerTest() {
    spec.probe.kind = ProbeKind::Http;
    spec.probe.period = 1h;
    for (std::size_t i = 0; i < CheckRunner::kProbesAtOnceMax; ++i) {
      spec.name = "hangs-" + std::to_string(i);
      order();
    }
    spec.name = "last";
    order();
    hanging = advance(1min);
  }
  std::vector<RunCheck> end_one() {
    runner.on(CheckEnded{hanging.back().order->spec.name, hanging.back().run, {Failing}}, now);
    hanging.pop_back();
    std::vector<RunCheck> next;
    take(next);
    return next;
  }

  std::vector<RunCheck> hanging;
};

TEST_F(CrowdedRunnerTest, ANetworkProbeWaitsForASlotAndHasNoResultMeanwhile) {
  ASSERT_EQ(hanging.size(), CheckRunner::kProbesAtOnceMax);
  EXPECT_FALSE(runner.last_runs().contains("last"));
  const std::vector<RunCheck> next = end_one();
  ASSERT_EQ(next.size(), 1U);
  EXPECT_EQ(next[0].order->spec.name, "last");
  EXPECT_TRUE(end_one().empty());
}

TEST_F(CrowdedRunnerTest, ALocalProbeDoesNotWaitForNetworkProbes) {
  spec.name = "file";
  spec.probe.kind = ProbeKind::File;
  order();
  EXPECT_EQ(advance(1s).size(), 1U);
}

TEST_F(CrowdedRunnerTest, AWaitingCheckThatBecomesAProgramRunsOnce) {
  spec.probe.kind = ProbeKind::Exec;
  order(2);
  EXPECT_EQ(advance(1s).size(), 1U);
  EXPECT_TRUE(end_one().empty());
}

TEST_F(CrowdedRunnerTest, AWaitingCheckThatBecomesATtlCheckDoesNotRun) {
  spec.probe.kind = ProbeKind::Heartbeat;
  order(2);
  EXPECT_TRUE(end_one().empty());
}

TEST_F(CheckRunnerTest, ForgetsStoredChecksThatTheCoordinatorDoesNotOrder) {
  runner.restore({{{spec, 1}}}, now);
  saved.put("stale", {});
  runner.on_registered(now);
  EXPECT_TRUE(advance(2min).empty());
  EXPECT_TRUE(saved.empty());
}

TEST_F(CheckRunnerTest, RunsStoredChecksWhenTheCoordinatorIsLostBeforeItsOrders) {
  runner.restore({{{spec, 1}}}, now);
  runner.on_registered(now);
  runner.on_coordinator_lost(now);
  EXPECT_EQ(advance(3500ms).size(), 1U);
}

TEST_F(CheckRunnerTest, CountsActionAttemptsFromBeforeAnAgentRestart) {
  spec.probe.failure_threshold = 1;
  spec.on_failure = CheckAction{.run = {"repair"}, .attempts = 2};
  runner.restore({{{spec, 1}, {{wall.wall_at(now - 1min)}}, true}}, now);
  order();
  EXPECT_EQ(run({Failing}).action, "repair, attempt 2 of 2");
  EXPECT_EQ(saved.at("shop").attempts.size(), 2U);
}

TEST_F(CheckRunnerTest, HasNoStateBeforeAThresholdIsReached) {
  order();
  EXPECT_FALSE(run({Failing, Failing}).decided);
  const CheckReport report = run({Failing});
  EXPECT_TRUE(report.decided);
  EXPECT_EQ(report.state, Failing);
}

TEST_F(CheckRunnerTest, OnlyConsecutiveFailuresFailACheckEvenAfterAWarning) {
  spec.failed_runs = FailedRuns{.warning_percent = 100, .failing_percent = 100};
  order();
  EXPECT_EQ(run({Passing, Failing, Failing, Passing, Failing, Failing}).state, Passing);
  EXPECT_EQ(run({Warning}).state, Warning);
  const CheckReport warned = run({Failing, Failing});
  EXPECT_EQ(warned.state, Warning);
  EXPECT_EQ(warned.message, "warning");
  EXPECT_EQ(run({Failing}).state, Failing);
}

TEST_F(CheckRunnerTest, UnknownResultsChangeTheStateOnlyAtTheFailureThreshold) {
  order();
  EXPECT_EQ(run({Passing, Unknown, Failing, Unknown}).state, Unknown);
  EXPECT_EQ(run({Failing, Failing, Failing, Unknown, Unknown}).state, Failing);
  EXPECT_EQ(run({Unknown}).state, Unknown);
}

TEST_F(CheckRunnerTest, RecoversBySuccessThreshold) {
  spec.probe.success_threshold = 2;
  order();
  EXPECT_EQ(run({Failing, Failing, Failing, Passing, Failing, Passing}).state, Failing);
  EXPECT_EQ(run({Passing}).state, Passing);
}

TEST_F(CheckRunnerTest, TheSameOrderFromANewCoordinatorKeepsTheCount) {
  order();
  run({Passing, Failing, Failing});
  order();
  EXPECT_EQ(run({Failing}).state, Failing);
  order(2);
  EXPECT_FALSE(run({}).decided);
}

TEST_F(CheckRunnerTest, ASlowTargetDoesNotStretchThePeriodAndRunsAreBounded) {
  spec.probe.timeout = 1min;
  order();
  EXPECT_EQ(advance(4500ms).size(), 5U);
  EXPECT_EQ(advance(30s).size(), 3U);
}

TEST_F(CheckRunnerTest, APluginThatNeverExitsMakesTheCheckUnknown) {
  spec.probe.kind = ProbeKind::Exec;
  order();
  runner.on(CheckEnded{spec.name, advance(10ms).at(0).run, {Passing}}, now);
  EXPECT_EQ(advance(10s).size(), 1U);
  EXPECT_EQ(run({}).state, Unknown);
}

TEST_F(CheckRunnerTest, AResultOfAnEarlierSpecIsIgnored) {
  spec.probe.failure_threshold = 1;
  order();
  const RunCheck old = advance(10ms).at(0);
  order(2);
  runner.on(CheckEnded{spec.name, old.run, {Failing}}, now);
  EXPECT_FALSE(run({}).decided);
}

TEST_F(CheckRunnerTest, ManyNewChecksAreSpreadOverTheirPeriod) {
  spec.probe.period = 30s;
  for (int i = 0; i < 10'000; ++i) {
    spec.name = "c" + std::to_string(i);
    order();
  }
  std::size_t started = 0;
  for (int second = 0; second < 29; ++second) {
    const std::vector<RunCheck> probes = advance(1s);
    EXPECT_LE(probes.size(), 600U);
    started += probes.size();
    for (const RunCheck& one : probes)
      runner.on(CheckEnded{one.order->spec.name, one.run, {Passing}}, now);
  }
  EXPECT_EQ(started, 10'000U);
}

TEST_F(CheckRunnerTest, AnActionIsRepeatedUpToItsAttemptsAndAgainAfterItsInterval) {
  spec.probe.failure_threshold = 2;
  spec.probe.initial_delay = 1ms;
  spec.on_failure = CheckAction{.restart_unit = "web.service", .attempts = 2, .interval = 10s};
  spec.constraints = {{"node", true, "n1"}};
  order();
  EXPECT_EQ(run({Failing, Failing}).action, "restart of web.service, attempt 1 of 2");
  run({Failing, Failing});
  ASSERT_EQ(actions.size(), 1U) << "the first one has not ended";
  runner.on(ActionEnded{spec.name, actions[0].run, "no such unit"}, now);
  EXPECT_EQ(run({Failing}).action, "restart of web.service, attempt 1 of 2, failed: no such unit");
  run({Failing});
  runner.on(ActionEnded{spec.name, actions.at(1).run, ""}, now);
  EXPECT_EQ(run({Failing, Failing}).action,
            "restart of web.service is given up after 2 attempts within 10s");
  EXPECT_EQ(actions.size(), 2U);
  run({Failing, Failing, Failing, Failing});
  EXPECT_EQ(actions.size(), 3U);
}

TEST_F(CheckRunnerTest, WhatAnActionHasStartedGetsTimeUntilItHasPassed) {
  spec.on_failure = CheckAction{.run = {"/bin/repair"}};
  spec.constraints = {{"node", true, "n1"}};
  order();
  run({Failing, Failing, Failing});
  runner.on(ActionEnded{spec.name, actions.at(0).run, ""}, now);
  for (int i = 0; i < 89; ++i) run({Failing});
  ASSERT_EQ(actions.size(), 1U);
  run({Failing});
  runner.on(ActionEnded{spec.name, actions.at(1).run, ""}, now);
  run({Passing, Failing, Failing, Failing});
  EXPECT_EQ(actions.at(2).start_time, 3s) << "a unit that is older than the good run has started";
}

TEST_F(CheckRunnerTest, WithoutConstraintsAnActionRunsOnlyWhereTheCheckHasPassed) {
  spec.on_failure = CheckAction{.run = {"repair"}};
  order();
  EXPECT_TRUE(run({Failing, Failing, Failing}).action.starts_with("repair is refused: "));
  EXPECT_TRUE(actions.empty());
  EXPECT_EQ(run({Passing, Failing, Failing, Failing}).action, "repair, attempt 1 of 3");
  EXPECT_TRUE(saved.at("shop").has_passed);
}

TEST_F(CheckRunnerTest, APassCountsForAnActionThatIsAddedLater) {
  order();
  run({Passing});
  spec.on_failure = CheckAction{.run = {"repair"}};
  order();
  EXPECT_EQ(run({Failing, Failing, Failing}).action, "repair, attempt 1 of 3");
}

TEST_F(CheckRunnerTest, AnActionThatIsPutOffIsNoAttempt) {
  spec.on_failure = CheckAction{.restart_unit = "web.service", .attempts = 1};
  spec.constraints = {{"node", true, "n1"}};
  order();
  run({Failing, Failing, Failing});
  EXPECT_EQ(actions.at(0).start_time, 90s);
  runner.on(ActionEnded{spec.name, actions[0].run, "it is still starting", true}, now);
  EXPECT_EQ(run({Failing}).action, "restart of web.service waits: it is still starting");
  EXPECT_EQ(run({Failing, Failing}).action, "restart of web.service, attempt 1 of 1");
}

TEST(RestartLoop, ThreeRestartsWithinTenMinutesAreALoop) {
  RestartLoop loop;
  const Instant start{1h};
  EXPECT_FALSE(loop.add(50, start)) << "it is not known when these were";
  EXPECT_FALSE(loop.add(52, start + 1min));
  EXPECT_TRUE(loop.add(53, start + 2min));
  EXPECT_FALSE(loop.add(53, start + 10min));
  EXPECT_FALSE(loop.add(53, start + 1h));
  EXPECT_FALSE(loop.add(60, start + 24h)) << "a daily check cannot tell";
  EXPECT_TRUE(loop.add(70, start + 24h + 1min));
  EXPECT_FALSE(loop.add(0, start + 24h + 2min));
}

TEST_F(CheckRunnerTest, TheNodeRefusesProgramsThatItsSettingsForbid) {
  runner.set_rights({.programs = true, .as_root = false});
  spec.on_failure = CheckAction{.run = {"/bin/fix"}};
  order();
  EXPECT_NE(run({Failing, Failing, Failing}).action.find("allow_root_workloads"),
            std::string::npos);
  EXPECT_TRUE(actions.empty());
  spec.probe.kind = ProbeKind::Exec;
  order(2);
  EXPECT_TRUE(advance(5s).empty());
  const CheckReport report = run({});
  EXPECT_TRUE(report.decided && report.state == Unknown);
}

TEST(CheckMessage, IsOneBoundedLineOfUtf8) {
  EXPECT_EQ(check_message("a\x1b[2J\tb\n\xff\xc3\xa4"), "a?[2J b??\xc3\xa4");
  EXPECT_EQ(check_message(std::string(9000, 'x')).size(), kCheckMessageBytesMax);
  const std::string almost_full(kCheckMessageBytesMax - 1, 'x');
  EXPECT_EQ(check_message(almost_full + "ü"), almost_full);
}

TEST_F(CheckRunnerTest, ATtlCountsFromTheLastUpdateAndNothingIsProbed) {
  spec.probe.kind = ProbeKind::Heartbeat;
  spec.probe.failure_threshold = 1;
  spec = registered_check({"n1", "ttl"}, spec.probe);
  order();
  for (int beat = 0; beat < 3; ++beat) {
    EXPECT_TRUE(advance(999ms).empty());
    runner.on(TtlUpdated{spec.name, Passing}, now);
  }
  advance(999ms);
  EXPECT_EQ(runner.last_runs().at(spec.name).state, Passing);
  advance(1ms);
  EXPECT_EQ(runner.last_runs().at(spec.name).state, Failing);
}

TEST_F(CheckRunnerTest, ARegisteredCheckWarnsBeforeItFails) {
  spec = registered_check({.node = "n1", .id = "web", .failures_before_warning = 2}, spec.probe);
  order();
  EXPECT_EQ(run({Passing, Failing}).state, Passing);
  EXPECT_EQ(run({Failing}).state, Warning);
  EXPECT_EQ(run({Failing}).state, Failing);
}

TEST_F(CheckRunnerTest, TheRunsOfTheLastDaySurviveARestart) {
  order();
  run({Passing, Failing, Failing, Failing, Passing, Passing, Passing});
  advance(900ms);
  std::destroy_at(&runner);
  std::construct_at(&runner, wall)->restore({{{spec, 1}, {}, true, saved.at("shop").runs}}, now);
  order();
  const CheckReport report = run({Passing});
  EXPECT_EQ(report.runs - report.good_runs, 3U);
}

}  // namespace
}  // namespace muster::health
