#include "agent/core/coordinator/abort_breaker.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

struct AbortBreakerTest : testing::Test {
  AbortBreaker after(std::uint32_t aborts) {
    return {{aborts, 100, "web"},
            {.set_count = [this](std::uint32_t count) { stored.push_back(count); }}};
  }
  static Command by_ann(CommandBody body) {
    return {.body = std::move(body), .by = {"ann", "operator", ""}};
  }
  using Counts = std::vector<std::uint32_t>;
  Counts stored;
  const Instant now{std::chrono::seconds(5)};
};

TEST_F(AbortBreakerTest, TheThirdAbortSuspendsThePlanner) {
  EXPECT_EQ(after(2).suspension(), nullptr);
  EXPECT_EQ(after(3).suspension()->workload, "web");
}

TEST_F(AbortBreakerTest, OnlyAnOperatorsLaterChangeResumesIt) {
  AbortBreaker breaker = after(3);
  EXPECT_FALSE(breaker.on_accepted(by_ann(StopWorkload{"web"}), 100, now)) << "replayed";
  EXPECT_FALSE(breaker.on_snapshot(100, now));
  EXPECT_FALSE(breaker.on_accepted({.body = ForgetNode{"n4"}}, 101, now)) << "the cluster's own";
  EXPECT_FALSE(breaker.on_accepted(by_ann(DeleteKey{"a"}), 102, now));
  EXPECT_FALSE(breaker.on_accepted(by_ann(PutSilence{}), 103, now));
  EXPECT_NE(breaker.suspension(), nullptr);
  EXPECT_TRUE(breaker.on_accepted(by_ann(StopWorkload{"web"}), 104, now));
  EXPECT_EQ(breaker.suspension(), nullptr);
  EXPECT_EQ(stored, Counts{2}) << "a restart does not suspend it again, and one abort does";
  EXPECT_TRUE(after(3).on_snapshot(101, now));
}

TEST_F(AbortBreakerTest, AMinuteOfPlanningEndsTheSeries) {
  AbortBreaker breaker = after(2);
  EXPECT_EQ(breaker.deadline(), kNever) << "a follower proves nothing";
  breaker.set_coordinating(true, now);
  EXPECT_FALSE(breaker.tick(now + kAbortsForgottenAfter / 2));
  EXPECT_EQ(stored, Counts{});
  EXPECT_FALSE(breaker.tick(breaker.deadline()));
  EXPECT_EQ(stored, Counts{0});
  EXPECT_EQ(breaker.deadline(), kNever);
}

TEST_F(AbortBreakerTest, ASuspendedPlannerTriesAgainAfterADelayThatDoubles) {
  for (const auto& [aborts, minutes] : {std::pair{3U, 1}, {4U, 2}, {5U, 4}, {4'000'000'000U, 60}}) {
    AbortBreaker breaker = after(aborts);
    breaker.set_coordinating(true, now);
    ASSERT_EQ(breaker.deadline(), now + std::chrono::minutes(minutes));
    EXPECT_TRUE(breaker.tick(breaker.deadline()));
    EXPECT_EQ(breaker.suspension(), nullptr);
    EXPECT_EQ(stored, Counts{}) << "the next abort continues the series";
  }
}

}  // namespace
}  // namespace muster::agent
