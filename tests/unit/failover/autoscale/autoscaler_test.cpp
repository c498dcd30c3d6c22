// Tests that the autoscaler follows Kubernetes' rules.
#include "failover/autoscale/autoscaler.h"

#include <gtest/gtest.h>

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

struct AutoscalerTest : testing::Test {
  ScaleSpec spec{1, 100, {{{}, 100 * kMillion}}};
  Instant now{};
  std::optional<Autoscaler> scaler;
  Autoscaler::Situation situation;

  static Observed each(std::uint32_t replicas, double value, std::uint32_t silent = 0,
                       std::uint32_t unready = 0) {
    Observed seen{{}, silent, unready};
    for (InstanceId id = 1; id <= replicas; ++id) seen.values[id] = value;
    return seen;
  }
  std::uint32_t count(Duration later, std::vector<Observed> seen) {
    situation.seen = std::move(seen);
    return situation.replicas = scaler->decide(spec, situation, now += later).replicas;
  }
  // Returns the first replica count that a new autoscaler decides, once the scale-down window of
  // five minutes has passed.
  std::uint32_t first(std::uint32_t replicas, std::vector<Observed> seen) {
    scaler.emplace(situation.replicas = replicas, now);
    return count(5min, std::move(seen));
  }
};

TEST_F(AutoscalerTest, RoundsUpToleratesTenPercentAndUsesTheHighestMetric) {
  EXPECT_EQ(first(10, {each(10, 110)}), 10U);
  EXPECT_EQ(first(10, {each(10, 90)}), 10U);
  EXPECT_EQ(first(10, {each(10, 111)}), 12U);
  EXPECT_EQ(first(10, {each(10, 30)}), 3U);
  spec.metrics.push_back({{MeasureKind::Prometheus}, 10 * kMillion});
  EXPECT_EQ(first(10, {each(10, 30), each(1, 61)}), 7U);
}

TEST_F(AutoscalerTest, ScalesUpByFourOrDoublesEveryFifteenSeconds) {
  EXPECT_EQ(first(1, {each(1, 1e6)}), 5U);
  EXPECT_EQ(count(14s, {each(5, 1e6)}), 5U);
  EXPECT_EQ(count(1s, {each(5, 1e6)}), 10U);
}

TEST_F(AutoscalerTest, ScalesDownOnlyToTheHighestRecommendationOfFiveMinutes) {
  scaler.emplace(situation.replicas = 10, now);
  EXPECT_EQ(count(1min, {each(10, 60)}), 10U);
  EXPECT_EQ(count(4min - 1s, {each(10, 20)}), 10U);
  EXPECT_EQ(count(1s, {each(10, 20)}), 6U);
  EXPECT_EQ(count(1min, {each(6, 30)}), 2U);
}

TEST_F(AutoscalerTest, MissingValuesCountAgainstTheChange) {
  EXPECT_EQ(first(10, {each(5, 20, 5)}), 6U);
  EXPECT_EQ(first(10, {each(5, 150, 5)}), 10U);
  EXPECT_EQ(first(10, {each(5, 300, 0, 5)}), 15U);
  Observed failing = each(9, 1, 1);
  failing.problem = "NaN";
  EXPECT_EQ(first(10, {failing}), 10U);
  EXPECT_EQ(first(10, {each(0, 0, 10)}), 10U);
}

TEST_F(AutoscalerTest, SurgeInstancesAndAFullClusterDoNotRaiseTheCount) {
  situation.rolls = true;
  EXPECT_EQ(first(4, {each(6, 125)}), 5U);
  EXPECT_EQ(first(4, {each(6, 10)}), 4U);
  situation.no_room = true;
  EXPECT_EQ(first(4, {each(4, 500)}), 4U);
}

}  // namespace
}  // namespace muster::failover
