#include "base/outages.h"

#include <gtest/gtest.h>

namespace muster {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kOutageDay{std::chrono::days(20'000)};

TEST(OutageLog, AnOpenOutageIsReplacedAndDuplicatesCountOnce) {
  OutageLog log;
  log.merge({{kOutageDay, {}, "exit 1"}}, kOutagesMax);
  ASSERT_NE(log.open(), nullptr);
  for (int i = 0; i < 2; ++i) log.merge({{kOutageDay, kOutageDay + 9s, "exit 1"}}, kOutagesMax);
  EXPECT_EQ(log.outages, (std::vector<Outage>{{kOutageDay, kOutageDay + 9s, "exit 1"}}));
}

TEST(OutageLog, OutagesThatNoLongerFitIntoTheListStillCount) {
  OutageLog log;
  log.older.known_since = kOutageDay;
  for (int hour = 0; hour < 10; ++hour) {
    const WallTime from = kOutageDay + std::chrono::hours(hour);
    log.merge({{from, from + 6min, "exit 1"}}, 3);
  }
  EXPECT_EQ(log.outages.size(), 3U);
  const WallTime now = kOutageDay + 10h;
  EXPECT_NEAR(uptime_of(log.history(now), now).day.value_or(0), 0.9, 1e-9);
}

}  // namespace
}  // namespace muster
