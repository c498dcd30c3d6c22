#include "configuration/trial.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

using namespace std::chrono_literals;

// The test is the agent: it uses what it is asked to, and keeps what it is asked to.
struct OnTrial : testing::Test {
  void settle() {
    for (auto effects = trial.take_effects(); !effects.empty(); effects = trial.take_effects()) {
      for (const TrialEffect& effect : effects) {
        if (const auto* keep = get_if<KeepTrial>(&effect)) disk = *keep;
        if (const auto* failed = std::get_if<TrialFailed>(&effect)) reasons += failed->reason;
        const auto* use = get_if<UseAgentsConfig>(&effect);
        if (use == nullptr) continue;
        EXPECT_TRUE(use->config.version == 1 || disk.report.verdict == Verdict::Trying);
        trial.on_used(use->config, use->config.version == 1 ? Status() : answer, now);
      }
    }
  }
  void want(std::uint64_t attempt = 7) {
    trial.on_wanted({attempt, 2, {{"a", "two"}}});
    settle();
  }
  void wait(Duration time) {
    trial.tick(now += time);
    settle();
  }

  Instant now{1h};
  KeepTrial disk{{0, 1, {{"a", "one"}}}, {0, 1}};
  ConfigProbation trial{disk};
  Status answer;
  std::string reasons;
};

TEST_F(OnTrial, AVersionIsTheLastGoodOneOnlyWhenItsTimeIsOver) {
  want();
  EXPECT_EQ(trial.version(), 2U);
  wait(kTrial - 1ms);
  want();  // from another coordinator
  EXPECT_EQ(disk.good.version, 1U);
  wait(1ms);
  EXPECT_EQ(disk.good.version, 2U);
  EXPECT_EQ(trial.report(), (AgentsReport{7, 2, Verdict::Good}));
  EXPECT_EQ(trial.deadline(), kNever);
}

TEST_F(OnTrial, AfterACrashItIsNotTriedAgainUntilTheNextAttempt) {
  want();
  trial = ConfigProbation(disk);
  want();
  EXPECT_EQ(trial.version(), 1U);
  EXPECT_EQ(trial.report(), (AgentsReport{7, 2, Verdict::Failed, "crashed with it"}));
  want(9);
  EXPECT_EQ(trial.version(), 2U);
}

TEST_F(OnTrial, WhatIsRefusedChangesNothing) {
  answer = fail(Code::InvalidArgument, "a:1:1: unknown key\nand more");
  want();
  EXPECT_EQ(trial.version(), 1U);
  EXPECT_EQ(trial.report().why, "refuses it: a:1:1: unknown key");
  EXPECT_EQ(reasons, "refused");
}

TEST_F(OnTrial, AnElectionIsBorneAndTheWantOfACoordinatorIsNot) {
  want();
  trial.on_coordinator(false, now);
  wait(kAloneMax - 1ms);
  trial.on_coordinator(true, now);
  wait(1s);
  trial.on_coordinator(false, now);
  EXPECT_EQ(trial.version(), 2U);
  wait(kAloneMax);
  EXPECT_EQ(trial.version(), 1U);
  EXPECT_EQ(reasons, "alone");
}

TEST_F(OnTrial, OneThatOthersHaveFoundGoodNeedsNoTime) {
  want(0);
  EXPECT_EQ(disk.good.version, 2U);
}

// Else a coordinator whose only version was reverted sees nothing to tell it.
TEST(TrialAfterARestart, SaysWhichVersionItUsesAlthoughItsReportWasForgotten) {
  KeepTrial kept;
  kept.good.version = 2;
  EXPECT_EQ(ConfigProbation(kept).report(), (AgentsReport{0, 2, Verdict::Good}));
}

}  // namespace
}  // namespace muster::configuration
