#include "workloads/restart_policy.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using Next = AfterExit::Next;

constexpr Instant kNow{seconds(1000)};

RestartSpec spec(RestartWhen when = RestartWhen::Always) {
  return {.when = when, .initial = seconds(10), .cap = seconds(300)};
}
AfterExit after(int wait) { return {Next::Start, seconds(wait)}; }
AfterExit fails(RestartPolicy& policy, Instant at = kNow, Duration ran = seconds(1)) {
  return policy.on_exit(true, ran, at);
}

TEST(RestartPolicyTest, TheWaitDoublesUpToTheCap) {
  RestartPolicy policy(spec());
  for (const int wait : {10, 20, 40, 80, 160, 300, 300}) EXPECT_EQ(fails(policy), after(wait));
}

TEST(RestartPolicyTest, RunningForTwiceTheCapStartsOver) {
  RestartPolicy policy(spec());
  (void)fails(policy);
  EXPECT_EQ(fails(policy, kNow, seconds(599)), after(20));
  EXPECT_EQ(fails(policy, kNow, seconds(600)), after(10));
  EXPECT_EQ(fails(policy), after(20));
}

TEST(RestartPolicyTest, OnlyTheFirstRestartAfterAGoodRunIsImmediate) {
  RestartPolicy policy(spec());
  const auto after_serving = [&](int ran) {
    return policy.on_exit(true, seconds(ran), kNow, true);
  };
  EXPECT_EQ(after_serving(1), after(0));
  EXPECT_EQ(after_serving(9), after(10));
  EXPECT_EQ(fails(policy, kNow, seconds(60)), after(20));  // it was never ready
  EXPECT_EQ(after_serving(10), after(0));
  EXPECT_EQ(after_serving(1), after(10));
}

TEST(RestartPolicyTest, ADelayThatWasSetAppliesToEveryRestart) {
  for (const RestartSpec& set :
       {RestartSpec{.initial = seconds(3)}, RestartSpec{.immediate = Switch::Off}})
    EXPECT_EQ(RestartPolicy(set).on_exit(true, minutes(60), kNow, true).wait, set.initial);
}

TEST(RestartPolicyTest, OnFailureLetsASuccessBeTheEnd) {
  RestartPolicy policy(spec(RestartWhen::OnFailure));
  EXPECT_EQ(fails(policy), after(10));
  EXPECT_EQ(policy.on_exit(false, seconds(1), kNow).next, Next::Done);
}

TEST(RestartPolicyTest, AlwaysRestartsAfterASuccessToo) {
  RestartPolicy policy(spec());
  EXPECT_EQ(policy.on_exit(false, seconds(1), kNow), after(10));
}

TEST(RestartPolicyTest, NeverMeansNeverButForWhatTheMachineCouldNotStart) {
  RestartPolicy policy(spec(RestartWhen::Never));
  EXPECT_EQ(fails(policy).next, Next::Done);
  EXPECT_EQ(policy.on_exit(false, seconds(1), kNow).next, Next::Done);
  EXPECT_EQ(policy.on_not_started(kNow), after(10));
}

TEST(RestartPolicyTest, WithoutAttemptsItIsRestartedForEver) {
  RestartPolicy policy(spec(), 1'000'000);
  for (int i = 0; i < 10'000; ++i) ASSERT_EQ(fails(policy).next, Next::Start);
}

TEST(RestartPolicyTest, AfterItsAttemptsItIsGivenUpHoweverLongItRan) {
  RestartSpec three = spec();
  three.attempts = 3;
  RestartPolicy policy(three);
  EXPECT_EQ(fails(policy), after(10));
  EXPECT_EQ(policy.on_not_started(kNow), after(10)) << "this is one as well";
  EXPECT_EQ(fails(policy, kNow, minutes(60 * 24)), after(10));
  EXPECT_EQ(fails(policy).next, Next::GiveUp);
  EXPECT_EQ(policy.on_not_started(kNow).next, Next::GiveUp);
}

TEST(RestartPolicyTest, WhatAnAgentBeforeHasRestartedCounts) {
  RestartSpec three = spec();
  three.attempts = 3;
  RestartPolicy policy(three, 2);
  EXPECT_EQ(fails(policy), after(10));
  EXPECT_EQ(fails(policy).next, Next::GiveUp);
}

TEST(RestartPolicyTest, WithAnIntervalOnlyWhatIsYoungerCounts) {
  RestartSpec two = spec();
  two.attempts = 2;
  two.interval = minutes(10);
  RestartPolicy policy(two, 7);
  EXPECT_EQ(fails(policy), after(10));                       // restarted at 0:10
  EXPECT_EQ(fails(policy, kNow + minutes(5)), after(20));    // at 5:20
  EXPECT_EQ(fails(policy, kNow + seconds(610)), after(40));  // the first is 10 min ago: 10:50
  EXPECT_EQ(fails(policy, kNow + seconds(919)).next, Next::GiveUp);  // 15:19
}

TEST(RestartPolicyTest, AWorkerThatExitsWithZeroIsNotDelayedButObeysALimitOfAttempts) {
  RestartPolicy limited({.attempts = 1});
  EXPECT_EQ(limited.on_exit(false, seconds(2), kNow, true).next, Next::Start);
  EXPECT_EQ(limited.on_exit(false, seconds(2), kNow, true).next, Next::GiveUp);
  RestartPolicy policy({});
  for (int run = 0; run < 5; ++run)
    EXPECT_EQ(policy.on_exit(false, seconds(2), kNow, true).next, Next::Continue);
  EXPECT_EQ(policy.on_exit(false, Duration{0}, kNow, true), after(10)) << "it has done no work";
  EXPECT_EQ(policy.on_exit(false, seconds(2), kNow, false), after(20)) << "it was never ready";
  RestartPolicy paced({.initial = seconds(3)});
  for (int run = 0; run < 3; ++run)
    EXPECT_EQ(paced.on_exit(false, seconds(2), kNow, true), after(3));
}

TEST(RestartPolicyTest, ThreeShortRunsInARowAreReportedUnlessTheyAreIntended) {
  RestartPolicy policy({});
  for (int run = 0; run < 3; ++run) {
    EXPECT_FALSE(policy.keeps_exiting());
    EXPECT_EQ(policy.on_exit(false, seconds(2), kNow, true).next, Next::Continue);
  }
  EXPECT_TRUE(policy.keeps_exiting());
  policy.set_immediate(Switch::On);
  EXPECT_FALSE(policy.keeps_exiting());
  policy.set_immediate(Switch::Default);
  EXPECT_EQ(policy.on_exit(false, seconds(10), kNow, true).next, Next::Continue);
  EXPECT_FALSE(policy.keeps_exiting());
}

}  // namespace
}  // namespace muster::workloads
