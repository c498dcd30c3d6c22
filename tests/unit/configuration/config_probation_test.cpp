#include "configuration/config_probation.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

using namespace std::chrono_literals;

// The fixture acts as the agent: it carries out the effects that use and store a version.
struct ConfigProbationTest : testing::Test {
  void settle() {
    for (auto effects = probation.take_effects(); !effects.empty();
         effects = probation.take_effects()) {
      for (const ProbationEffect& effect : effects) {
        if (const auto* keep = get_if<SaveProbation>(&effect)) disk = *keep;
        if (const auto* failed = std::get_if<ProbationFailed>(&effect)) reasons += failed->reason;
        const auto* use = get_if<UseAgentsConfig>(&effect);
        if (use == nullptr) continue;
        EXPECT_TRUE(use->config.version == 1 || disk.report.verdict == Verdict::Trying);
        probation.on_used(use->config, use->config.version == 1 ? Status() : answer, now);
      }
    }
  }
  void want(std::uint64_t attempt = 7) {
    probation.on_wanted({attempt, 2, {{"a", "two"}}});
    settle();
  }
  void wait(Duration time) {
    probation.tick(now += time);
    settle();
  }

  Instant now{1h};
  SaveProbation disk{{0, 1, {{"a", "one"}}}, {0, 1}};
  ConfigProbation probation{disk};
  Status answer;
  std::string reasons;
};

TEST_F(ConfigProbationTest, AVersionBecomesTheLastGoodOneOnlyAfterTheProbationPeriod) {
  want();
  EXPECT_EQ(probation.version(), 2U);
  wait(kProbationPeriod - 1ms);
  want();  // repeated by another coordinator
  EXPECT_EQ(disk.good.version, 1U);
  wait(1ms);
  EXPECT_EQ(disk.good.version, 2U);
  EXPECT_EQ(probation.report(), (AgentsReport{7, 2, Verdict::Good}));
  EXPECT_EQ(probation.deadline(), kNever);
}

TEST_F(ConfigProbationTest, AfterACrashAVersionIsNotTriedAgainUntilTheNextAttempt) {
  want();
  probation = ConfigProbation(disk);
  want();
  EXPECT_EQ(probation.version(), 1U);
  EXPECT_EQ(probation.report(), (AgentsReport{7, 2, Verdict::Failed, "crashed with it"}));
  want(9);
  EXPECT_EQ(probation.version(), 2U);
}

TEST_F(ConfigProbationTest, ARefusedVersionChangesNothing) {
  answer = fail(Code::InvalidArgument, "a:1:1: unknown key\nand more");
  want();
  EXPECT_EQ(probation.version(), 1U);
  EXPECT_EQ(probation.report().why, "refuses it: a:1:1: unknown key");
  EXPECT_EQ(reasons, "refused");
}

TEST_F(ConfigProbationTest, AnElectionIsToleratedButALongLossOfTheCoordinatorIsNot) {
  want();
  probation.on_coordinator(false, now);
  wait(kNoCoordinatorMax - 1ms);
  probation.on_coordinator(true, now);
  wait(1s);
  probation.on_coordinator(false, now);
  EXPECT_EQ(probation.version(), 2U);
  wait(kNoCoordinatorMax);
  EXPECT_EQ(probation.version(), 1U);
  EXPECT_EQ(reasons, "alone");
}

TEST_F(ConfigProbationTest, AVersionThatIsKnownToBeGoodNeedsNoProbation) {
  want(0);
  EXPECT_EQ(disk.good.version, 2U);
}

// A restarted agent must report the version that it uses. Otherwise a coordinator whose only
// version was rolled back would see no reason to update this agent.
TEST(ConfigProbationAfterARestart, ReportsTheVersionInUseAlthoughTheStoredReportWasDeleted) {
  SaveProbation kept;
  kept.good.version = 2;
  EXPECT_EQ(ConfigProbation(kept).report(), (AgentsReport{0, 2, Verdict::Good}));
}

}  // namespace
}  // namespace muster::configuration
