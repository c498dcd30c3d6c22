// Tests how a failing dependency delays the alert of a check.
#include "base/health/check_dependencies.h"

#include <gtest/gtest.h>

#include "alerting/check_alerts.h"
#include "alerting/problems/problem.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

// shop depends on switch, and switch depends on gateway. shop has just started to fail.
struct CheckDependencies : testing::Test {
  CheckDependencies() {
    add("gateway", {});
    add("switch", {"gateway"});
    add("shop", {"switch"});
    set("shop", CheckState::Failing, start);
  }
  void add(const std::string& name, std::vector<std::string> dependencies) {
    CheckRecord& record = state.checks[name];
    record.spec = {.name = name, .depends_on = std::move(dependencies)};
    record.spec.probe.period = 30s;
    record.spec.probe.timeout = 5s;
    record.first_result_at = start - 1h;
    set(name, CheckState::Passing, start - 1h);
    ran(name, CheckState::Passing, start - 1s);
  }
  void set(const std::string& name, CheckState to, WallTime at) {
    state.checks[name].state = to;
    state.checks[name].since = at;
  }
  void ran(const std::string& name, CheckState result, WallTime at) {
    CheckReport& report = observations[observation_key(name, "n1")].report;
    append_run(report.recent, {result, 1ms});
    report.ran_at = at;
  }
  bool waits_after(WallTime::duration time) {
    return waits_for_dependency(state, observations, state.checks.at("shop"), nullptr,
                                start + time);
  }

  WallTime start{1000h};
  ClusterState state;
  CheckObservations observations;
};

TEST_F(CheckDependencies, TheAlertWaitsUntilEveryDependencyHasPassedAgain) {
  ran("switch", CheckState::Passing, start + 5s);
  EXPECT_TRUE(waits_after(20s));
  ran("gateway", CheckState::Passing, start + 25s);
  EXPECT_FALSE(waits_after(26s));
}

TEST_F(CheckDependencies, ADependencyThatNeverRunsDelaysTheAlertOnlyForAWhile) {
  EXPECT_TRUE(waits_after(90s));
  EXPECT_FALSE(waits_after(131s));
}

TEST_F(CheckDependencies, AGatewayThatFailsLaterAndRecoversEarlierExplainsTheFailure) {
  ran("switch", CheckState::Passing, start + 5s);
  ran("gateway", CheckState::Failing, start + 5s);
  EXPECT_TRUE(waits_after(60s));
  set("gateway", CheckState::Failing, start + 65s);
  EXPECT_TRUE(waits_after(1h));
  EXPECT_EQ(explaining_check(state, observations, state.checks.at("shop"), nullptr),
            &state.checks.at("gateway"));
  set("gateway", CheckState::Passing, start + 1h);
  state.checks["gateway"].outages = {{start + 65s, start + 1h}};
  EXPECT_TRUE(waits_after(1h + 60s));
  ran("shop", CheckState::Failing, start + 1h + 100s);
  EXPECT_FALSE(waits_after(1h + 110s));
}

TEST_F(CheckDependencies, ShortOutagesOfTheGatewayDoNotHideADeadCheck) {
  for (int i = 0; i < 4; ++i)
    state.checks["gateway"].outages.push_back({start + i * 50s, start + i * 50s + 2s});
  ran("shop", CheckState::Failing, start + 160s);
  EXPECT_FALSE(waits_after(165s));
}

TEST_F(CheckDependencies, AGatewayThatFailsOnOneNodeDoesNotExplainAFailureOnThree) {
  CheckRecord& gateway = state.checks["gateway"];
  gateway.spec.on_every_node = true;
  gateway.state = CheckState::Failing;
  gateway.votes = {{"n3", CheckState::Failing}};
  for (const char* node : {"n1", "n2", "n3"}) {
    observations[observation_key("gateway", node)].report.decided = true;
    state.checks["shop"].votes.push_back({node, CheckState::Failing});
  }
  EXPECT_FALSE(waits_after(5min));
  state.checks["gateway"].votes.push_back({"n2", CheckState::Failing});
  EXPECT_TRUE(waits_after(5min));
}

TEST_F(CheckDependencies, AFailureOnAnotherNodeThanTheGatewaysIsAProblemOfItsOwn) {
  set("gateway", CheckState::Failing, start);
  for (const char* name : {"gateway", "shop"}) {
    state.checks[name].spec.on_every_node = true;
    state.checks[name].votes = {{"n1", CheckState::Failing, "no route"}};
    observations[observation_key(name, "n2")].report.decided = true;
  }
  state.checks["shop"].votes.push_back({"n2", CheckState::Failing, "no licence"});
  Situation situation{state, start + 5min};
  situation.check_observations = observations;
  std::map<std::string, std::string> causes;
  for (const ClusterProblem& one : find_problems(situation)) {
    for (const ProblemSubject& other : one.affected)
      causes[other.name + " " + other.note] = one.cause;
    if (one.subject.kind == "check") causes[one.subject.name] = one.cause;
  }
  EXPECT_EQ(causes,
            (std::map<std::string, std::string>{{"gateway", "n1: no route"},
                                                {"shop depends on it on n1", "n1: no route"},
                                                {"shop", "n2: no licence"}}));
  std::vector<Alert> alerts;
  CheckAlerts().evaluate(state, "", situation.now, alerts, observations);
  ASSERT_EQ(alerts.size(), 2U);
  EXPECT_EQ(alerts.back().labels.at("node"), "n2");
}

TEST_F(CheckDependencies, AWorkloadIsFoundThroughChecksUnlessACheckHasItsName) {
  state.workloads["switch"].spec.name = "switch";
  state.workloads["db"].spec.name = "db";
  state.checks["gateway"].spec.depends_on = {"deleted", "db"};
  const std::vector<const WorkloadRecord*> behind =
      workloads_behind(state, state.checks.at("shop"));
  ASSERT_EQ(behind.size(), 1U);
  EXPECT_EQ(behind.front()->spec.name, "db");
}

}  // namespace
}  // namespace muster::alerting
