// The state remembers a request for at least as long as an agent retries it.
#include <gtest/gtest.h>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct RequestsTest : testing::Test {
  Result<Outcome> ask(const std::string& id, std::uint32_t version = kStateVersion) {
    return apply(state, ++index,
                 {.body = AlertResolved{"x"}, .at = wall, .request = id, .version = version});
  }
  // Sends more than kRequestsMax requests, spread evenly over `during`.
  void flood(std::chrono::milliseconds during) {
    constexpr std::size_t kMany = kRequestsMax + 1000;
    const WallTime began = wall;
    for (std::size_t i = 0; i < kMany; ++i) {
      wall = began + during * i / kMany;
      ASSERT_TRUE(ask("crowd-" + std::to_string(index)));
    }
    wall = began + during;
  }
  ClusterState state;
  std::uint64_t index = 0;
  WallTime wall{std::chrono::hours(1)};
};

using namespace std::chrono_literals;

TEST_F(RequestsTest, ARequestIsRememberedForTheRetryPeriodUnderAnyLoad) {
  ASSERT_TRUE(ask("r1"));
  flood(5s);
  const auto again = ask("r1");
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->repeated);
}

TEST_F(RequestsTest, AfterTheRetryPeriodTheOldestAreDroppedDownToTheUsualNumber) {
  ASSERT_TRUE(ask("r1"));
  flood(5s);
  flood(20s);
  flood(20s);
  EXPECT_FALSE(state.requests.contains("r1"));
  EXPECT_GE(state.requests.size(), kRequestsMax);
  EXPECT_LT(state.requests.size(), 2 * kRequestsMax);
}

// The next coordinator's clock is an hour ahead, or behind.
TEST_F(RequestsTest, AClockJumpExpiresNoRequest) {
  ASSERT_TRUE(ask("r1"));
  flood(1s);
  wall += 1h;
  ASSERT_TRUE(ask("r2"));
  wall -= 2h;
  ASSERT_TRUE(ask("r3"));
  EXPECT_TRUE(state.requests.contains("r1"));
}

TEST_F(RequestsTest, TheNumberOfRequestsIsBoundedAtAnyRate) {
  for (std::size_t i = 0; i <= kRequestsInBurst; ++i) ASSERT_TRUE(ask(std::to_string(i)));
  EXPECT_EQ(state.requests.size(), kRequestsInBurst);
}

TEST_F(RequestsTest, CommandsOfOlderVersionsAreLimitedOnlyByCount) {
  ASSERT_TRUE(ask("r1", 2));
  for (std::size_t i = 0; i < kRequestsMax; ++i) ASSERT_TRUE(ask(std::to_string(i), 2));
  EXPECT_FALSE(state.requests.contains("r1"));
  EXPECT_EQ(state.requests.size(), kRequestsMax);
}

}  // namespace
}  // namespace muster::failover
