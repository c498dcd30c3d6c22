#include "health/probes/probe.h"

#include <algorithm>
#include <array>
#include <set>

#include <gtest/gtest.h>

namespace muster::health {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

ProbeSpec spec() {
  ProbeSpec spec;
  spec.period = seconds(10);
  spec.timeout = seconds(1);
  spec.success_threshold = 1;
  spec.failure_threshold = 3;
  return spec;
}

// The test is the driver: time moves, and checks end, only when it says so.
struct ProbeTest : testing::Test {
  void make(ProbeRole role, const ProbeSpec& with = spec(), bool spread = false) {
    probe.emplace(with, role, now, rng, spread);
  }
  std::optional<StartCheck> tick_at(Instant at) {
    now = at;
    probe->tick(now);
    return drain();
  }
  std::optional<StartCheck> drain() {
    std::optional<StartCheck> started;
    for (const ProbeEffect& effect : probe->take_effects()) {
      if (const auto* check = std::get_if<StartCheck>(&effect)) started = *check;
      if (const auto* changed = std::get_if<VerdictChanged>(&effect)) {
        verdicts.push_back(changed->passing);
      }
    }
    return started;
  }
  std::optional<StartCheck> advance() { return tick_at(probe->deadline()); }
  void answer(std::initializer_list<bool> results) {
    for (const bool passed : results) {
      probe->on_result(advance().value().id, passed ? CheckResult::Passed : CheckResult::Failed,
                       now);
      drain();
    }
  }

  Rng rng{1};
  Instant now{seconds(1000)};
  std::optional<Probe> probe;
  std::vector<bool> verdicts;  // as published
};

TEST_F(ProbeTest, ATimeoutIsNoRefusal) {
  // + passes, t times out, and x is refused.
  const auto is_only_slow_after = [&](std::string_view results, bool adopted = false) {
    make(ProbeRole::Readiness, spec(), adopted);
    for (const char one : results) {
      const CheckResult result = one == '+' ? CheckResult::Passed : CheckResult::Failed;
      const std::uint64_t id = advance().value().id;
      probe->on_result(id, result, now, false, one == 't');
      drain();
    }
    return probe->fails_only_by_timeouts();
  };
  for (const char* results : {"+ttt", "+xxt", "+txx", "+tttxxtxx", "+xxx+ttt"})
    EXPECT_TRUE(is_only_slow_after(results)) << results;
  for (const char* results : {"tttt", "+tt", "+ttt+", "+xxx", "+tttxxx", "+xxxttt", "+t+xxx"})
    EXPECT_FALSE(is_only_slow_after(results)) << results;
  EXPECT_TRUE(is_only_slow_after("t", true));
  EXPECT_FALSE(is_only_slow_after("", true));
  EXPECT_FALSE(is_only_slow_after("xt", true));
}

TEST_F(ProbeTest, AStartIsToldOnceAndRestsUntilANewProcess) {
  make(ProbeRole::Startup);
  EXPECT_FALSE(probe->passing());
  answer({false, false, true});
  EXPECT_TRUE(probe->passing());
  EXPECT_EQ(probe->deadline(), kNever);
  probe->reset(now);
  EXPECT_FALSE(probe->passing());
  const Instant began = now;
  while (probe->deadline() < began + seconds(19)) answer({false});
  EXPECT_EQ(verdicts, std::vector<bool>{true}) << "extra checks do not count";
  while (probe->deadline() <= began + seconds(20)) answer({false});
  EXPECT_EQ(verdicts, (std::vector<bool>{true, false})) << "that there was none is told as well";
  EXPECT_EQ(probe->deadline(), kNever);
}

TEST_F(ProbeTest, ChecksComeQuicklyUntilTheFirstSuccess) {
  make(ProbeRole::Readiness);
  const Instant began = now;
  while (probe->deadline() < began + seconds(1)) answer({false});
  answer({true});
  EXPECT_TRUE(probe->passing());
  EXPECT_LE(now - began, milliseconds(1125));
  answer({false});
  EXPECT_GE(now - began, seconds(11));
  EXPECT_GE(probe->deadline() - now, seconds(9));
}

TEST_F(ProbeTest, ABusyMachineStillNoticesAStartSoon) {
  make(ProbeRole::Readiness);
  const Instant began = now;
  while (probe->deadline() <= began + seconds(1))
    probe->on_result(advance().value().id, CheckResult::Failed, now, true);
  EXPECT_EQ(probe->deadline() - began, milliseconds(1250));
}

TEST_F(ProbeTest, ReadinessIsFailureAndLivenessSuccessUntilAResultSaysOtherwise) {
  make(ProbeRole::Readiness);
  EXPECT_FALSE(probe->passing());
  make(ProbeRole::Liveness);
  EXPECT_TRUE(probe->passing());
}

TEST_F(ProbeTest, TheFirstCheckStartsAfterTheInitialDelayAndTheNextOnesEachPeriod) {
  ProbeSpec with = spec();
  with.initial_delay = seconds(5);
  const Instant begin = now;
  make(ProbeRole::Readiness, with);
  EXPECT_FALSE(tick_at(begin + seconds(5) - milliseconds(1)));
  EXPECT_EQ(probe->deadline(), begin + seconds(5));
  const StartCheck first = advance().value();
  EXPECT_EQ(first.give_up_at, begin + seconds(6));
  probe->on_result(first.id, CheckResult::Passed, now);
  EXPECT_EQ(probe->deadline(), begin + seconds(15));
}

TEST_F(ProbeTest, ThousandsThatBeganTogetherAreAskedAllOverThePeriod) {
  const Instant begin = now;
  std::array<int, 10> asked{};  // in each second
  for (int copy = 0; copy < 1000; ++copy) {
    make(ProbeRole::Readiness, spec(), true);
    EXPECT_LT(probe->deadline(), begin + seconds(1)) << "whether it is ready is known soon";
    answer({true, true});
    const Duration second = now - begin;
    ASSERT_LT(second, seconds(11));
    ++asked[static_cast<std::size_t>(second / seconds(1)) % asked.size()];
    now = begin;
  }
  EXPECT_LT(*std::max_element(asked.begin(), asked.end()), 200);
}

TEST_F(ProbeTest, ThousandsWakeTheirAgent5TimesASecondAndEachKeepsItsPeriod) {
  std::set<Duration> moments;  // of the period
  for (int copy = 0; copy < 5000; ++copy) {
    make(ProbeRole::Liveness, spec(), true);
    answer({true});
    ASSERT_LE(probe->deadline(), now + seconds(10));
    ASSERT_GT(probe->deadline(), now + milliseconds(9800));
    answer({true});
    ASSERT_EQ(probe->deadline(), now + seconds(10));
    moments.insert((now - Instant{}) % seconds(10));
  }
  EXPECT_EQ(moments.size(), 50U);
}

TEST_F(ProbeTest, ACheckThatIsLateOrMadeAgainLeavesTheNextOnesWhereTheyWere) {
  make(ProbeRole::Liveness);
  const Instant begin = now;
  answer({true});
  const auto late = tick_at(begin + seconds(33));
  ASSERT_TRUE(late);
  now += milliseconds(200);
  probe->on_result(late->id, CheckResult::NotMade, now);
  const auto again = advance();
  ASSERT_TRUE(again);
  EXPECT_EQ(now, begin + milliseconds(33'200)) << "at once";
  probe->on_result(again->id, CheckResult::Passed, now);
  EXPECT_EQ(probe->deadline(), begin + seconds(40));
}

TEST_F(ProbeTest, SpreadDelaysTheFirstCheckByLessThanAPeriod) {
  bool differs = false;
  for (int i = 0; i < 50; ++i) {
    make(ProbeRole::Readiness, spec(), true);
    EXPECT_GE(probe->deadline(), now);
    EXPECT_LT(probe->deadline(), now + seconds(10));
    differs = differs || probe->deadline() != now;
  }
  EXPECT_TRUE(differs);
}

TEST_F(ProbeTest, ReadinessFollowsTheThresholdsInBothDirections) {
  ProbeSpec with = spec();
  with.success_threshold = 2;
  make(ProbeRole::Readiness, with);
  answer({true, false, true});
  EXPECT_TRUE(verdicts.empty());
  answer({true});
  EXPECT_EQ(verdicts, std::vector<bool>{true});
  answer({false, false, true, false, false});
  EXPECT_TRUE(probe->passing());
  answer({false});
  EXPECT_EQ(verdicts, (std::vector<bool>{true, false}));
  answer({true, true});  // it goes on for ever
  EXPECT_EQ(verdicts, (std::vector<bool>{true, false, true}));
}

TEST_F(ProbeTest, LivenessIsOnHoldAfterItsFailureUntilANewProcess) {
  make(ProbeRole::Liveness);
  answer({false, false, false});
  EXPECT_EQ(verdicts, std::vector<bool>{false});
  EXPECT_EQ(probe->deadline(), kNever);
  EXPECT_FALSE(tick_at(now + hours(1)));
  probe->reset(now);
  EXPECT_TRUE(probe->passing());
  answer({false, false});
  EXPECT_EQ(verdicts, std::vector<bool>{false});
  answer({false});
  EXPECT_EQ(verdicts, (std::vector<bool>{false, false}));
}

TEST_F(ProbeTest, AResetForgetsTheStreakTheRunningCheckAndWaitsTheInitialDelay) {
  ProbeSpec with = spec();
  with.initial_delay = seconds(3);
  make(ProbeRole::Liveness, with);
  answer({false, false});
  const StartCheck old = advance().value();
  probe->reset(now);
  EXPECT_EQ(probe->deadline(), now + seconds(3));
  probe->on_result(old.id, CheckResult::Failed, now);
  answer({false, false});
  EXPECT_TRUE(verdicts.empty());
}

TEST_F(ProbeTest, ADriverThatOwesItsAnswerBlamesNobodyAndItsLateAnswerIsIgnored) {
  ProbeSpec with = spec();
  with.failure_threshold = 1;
  make(ProbeRole::Liveness, with);
  const StartCheck silent = advance().value();
  EXPECT_FALSE(advance());
  EXPECT_EQ(now, silent.give_up_at + milliseconds(500));
  const StartCheck next = advance().value();
  probe->on_result(silent.id, CheckResult::Failed, now);  // late: must not end `next`
  EXPECT_TRUE(probe->passing());
  probe->on_result(next.id, CheckResult::Failed, now);
  EXPECT_FALSE(probe->passing());
}

TEST_F(ProbeTest, AnAnswerCountsWhenItIsATrifleLateAndNotWhenTheMachineSlept) {
  ProbeSpec with = spec();
  with.failure_threshold = 1;
  for (const auto& [late, counts] :
       {std::pair{milliseconds(0), true}, {milliseconds(499), true}, {milliseconds(500), false}}) {
    make(ProbeRole::Liveness, with);
    const StartCheck check = advance().value();
    probe->on_result(check.id, CheckResult::Failed, check.give_up_at + late);
    EXPECT_EQ(probe->passing(), !counts) << late.count();
  }
}

TEST_F(ProbeTest, ACheckLongerThanThePeriodIsNeverDoubled) {
  ProbeSpec with = spec();
  with.timeout = seconds(25);
  make(ProbeRole::Readiness, with);
  const StartCheck check = advance().value();
  EXPECT_FALSE(tick_at(now + seconds(10)));
  EXPECT_FALSE(tick_at(now + seconds(10)));
  EXPECT_EQ(probe->deadline(), check.give_up_at + milliseconds(500));
  probe->on_result(check.id, CheckResult::Passed, now);
  EXPECT_LE(probe->deadline(), now);  // overdue: the next one starts at once
  EXPECT_TRUE(advance());
}

TEST_F(ProbeTest, AStalledAgentNeitherBurstsNorBlamesTheService) {
  ProbeSpec with = spec();
  with.failure_threshold = 1;
  make(ProbeRole::Liveness, with);
  ASSERT_TRUE(advance());
  EXPECT_TRUE(tick_at(now + hours(1)));  // one new check and no more
  EXPECT_TRUE(verdicts.empty());
  EXPECT_GT(probe->deadline(), now);
}

TEST_F(ProbeTest, AnErrorOfTheProberIsTriedThreeTimesMoreAndMovesNoCounter) {
  ProbeSpec with = spec();
  with.failure_threshold = 1;
  make(ProbeRole::Liveness, with);
  const Instant begin = now;
  for (int attempt = 0; attempt < 4; ++attempt) {
    const auto check = tick_at(now);
    ASSERT_TRUE(check) << attempt;
    probe->on_result(check->id, CheckResult::NotMade, now);
  }
  EXPECT_FALSE(tick_at(now));
  EXPECT_EQ(probe->deadline(), begin + seconds(10));
  EXPECT_TRUE(verdicts.empty());
}

TEST_F(ProbeTest, AnAdoptedProcessKeepsWhatWasPublished) {
  make(ProbeRole::Readiness, spec(), true);
  probe->adopt(true);
  EXPECT_TRUE(probe->passing());
  answer({true, false, false});
  EXPECT_TRUE(verdicts.empty());
  answer({false});
  EXPECT_EQ(verdicts, std::vector<bool>{false});
}

struct ExcusedTest : ProbeTest {
  void fail(bool excused = true) {
    probe->on_result(advance().value().id, CheckResult::Failed, now, excused);
    drain();
  }
};

TEST_F(ExcusedTest, FailuresOfABusyMachineCountForNothingAndAfterwardsAsEver) {
  make(ProbeRole::Liveness);
  for (int i = 0; i < 6; ++i) fail();
  EXPECT_TRUE(probe->held());
  EXPECT_TRUE(probe->passing());
  fail(false);
  fail(false);
  EXPECT_FALSE(probe->held());
  EXPECT_TRUE(probe->passing());
  fail(false);
  EXPECT_FALSE(probe->passing()) << "what hangs is told soon after the load ends";
}

TEST_F(ExcusedTest, WhatNeverPassesIsNotExcusedForEver) {
  make(ProbeRole::Startup);
  const Instant first = advance().value().give_up_at - seconds(1);
  probe->on_result(1, CheckResult::Failed, now, true);
  while (verdicts.empty()) fail();
  EXPECT_EQ(now - first, seconds(140)) << "two minutes, then three failures";
}

TEST_F(ExcusedTest, ARareProbeIsExcusedForTenChecks) {
  ProbeSpec with = spec();
  with.period = seconds(60);
  make(ProbeRole::Liveness, with);
  int failures = 0;
  for (; verdicts.empty(); ++failures) fail();
  EXPECT_EQ(failures, 13);
}

TEST_F(ExcusedTest, APassBeginsTheTimeAnew) {
  make(ProbeRole::Liveness);
  for (int round = 0; round < 5; ++round) {
    for (int i = 0; i < 11; ++i) fail();
    answer({true});
  }
  EXPECT_TRUE(verdicts.empty());
}

TEST_F(ExcusedTest, WhoCannotAnswerIsNotReadyWhateverTheReason) {
  make(ProbeRole::Readiness);
  answer({true});
  for (int i = 0; i < 3; ++i) fail();
  EXPECT_FALSE(probe->passing());
}

}  // namespace
}  // namespace muster::health
