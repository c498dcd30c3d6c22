#include "agent/core/coordinator/cluster_clock.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kTrueTime{500'000h};
constexpr Instant kBoot{1h};

TEST(ClusterClock, AJumpThatOtherMastersDoNotShareIsIgnored) {
  ClusterClock clock;
  EXPECT_EQ(clock.follow(kTrueTime, {kTrueTime + 1s}, 3, kBoot), kTrueTime);
  EXPECT_EQ(clock.follow(kTrueTime + 25min, {kTrueTime + 2s}, 3, kBoot + 1s), kTrueTime + 1s);
  EXPECT_EQ(clock.follow(kTrueTime + 25min, {kTrueTime + 25min}, 3, kBoot + 2s), kTrueTime + 25min);
}

TEST(ClusterClock, ACoordinatorThatStartsWithAWrongClockUsesTheTimeOfTheOtherMasters) {
  ClusterClock clock;
  EXPECT_EQ(clock.follow(kTrueTime + 2h, {}, 3, kBoot), kTrueTime + 2h);
  EXPECT_FALSE(clock.is_confirmed());
  EXPECT_EQ(clock.follow(kTrueTime + 2h, {kTrueTime, kTrueTime + 1s}, 3, kBoot), kTrueTime);
  EXPECT_TRUE(clock.is_confirmed());
}

TEST(ClusterClock, ASoleMasterUsesItsOwnClock) {
  ClusterClock clock;
  EXPECT_EQ(clock.follow(kTrueTime, {}, 1, kBoot), kTrueTime);
  EXPECT_EQ(clock.follow(kTrueTime + 2h, {}, 1, kBoot), kTrueTime + 2h);
}

}  // namespace
}  // namespace muster::agent
