// Tests that a cluster that is short of CPU declares no live node failed, and still detects dead
// nodes.
#include "crowd.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

// An idle cluster sends 2,000 messages a second, and seven times as many while it spreads updates.
CrowdOptions crowd_of(Duration message, Duration claim = 3us) {
  return {.nodes = 200, .swim = {}, .message_work = message, .claim_work = claim, .join = true};
}

TEST(CrowdTest, StartingAllNodesAtOnceCausesNoFalseFailure) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Crowd crowd(crowd_of(200us), seed);
    crowd.run_for(40s);
    EXPECT_EQ(crowd.report().false_failures, 0U) << seed;
    EXPECT_TRUE(crowd.run_until_joined(1s)) << seed;
  }
}

TEST(CrowdTest, GossipAboutOneFailureCausesNoFalseFailure) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Crowd crowd(crowd_of(100us), seed);
    crowd.run_for(43s);
    crowd.kill(101, true);
    crowd.run_for(20s);
    const CrowdReport report = crowd.report();
    EXPECT_EQ(report.false_failures, 0U) << seed;
    ASSERT_EQ(report.detections.at(0).missing, 0U) << seed;
    EXPECT_LT(std::ranges::max(report.detections.at(0).seconds), 12) << seed;
  }
}

TEST(CrowdTest, DetectionIsSlowDuringOverloadAndNormalAfterwards) {
  Crowd crowd(crowd_of(60us, 2us), 1);
  crowd.run_for(3s);
  crowd.kill(100, true);
  crowd.run_for(40s);
  crowd.kill(101, true);
  crowd.run_for(5s);
  const CrowdReport report = crowd.report();
  EXPECT_EQ(report.false_failures, 0U);
  for (const Detection& one : report.detections) ASSERT_EQ(one.missing, 0U) << one.victim;
  EXPECT_LT(std::ranges::max(report.detections.at(0).seconds), 20);
  EXPECT_LT(std::ranges::max(report.detections.at(1).seconds), 3);
}

}  // namespace
}  // namespace muster::sim
