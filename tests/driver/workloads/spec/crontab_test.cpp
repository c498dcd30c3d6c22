// Tests that a crontab line is due when Debian's cron would run it.
#include "base/query/crontab.h"

#include <gtest/gtest.h>

#include "base/io/absl_zones.h"
#include "base/quantity.h"

namespace muster::workloads {
namespace {

using namespace std::chrono_literals;

// The next three times at which the line is due, in UTC.
std::string times(const char* text, std::chrono::year_month_day day, const char* zone = "UTC") {
  const Result<Crontab> line = parse_crontab(text);
  if (!line) return line.error().text;
  std::string all;
  WallTime at = std::chrono::sys_days(day) - 1ms;
  for (int i = 0; i < 3; ++i)
    all += utc_text(at = next_time(*line, load_zone(zone).value(), at)).substr(5, 11) + " ";
  return all;
}

TEST(Crontab, ATimeInTheSkippedHourIsDueRightAfterIt) {
  EXPECT_EQ(times("30 2 * * *", 2026y / 3 / 28, "Europe/Berlin"),
            "03-28T01:30 03-29T01:00 03-30T00:30 ");
  EXPECT_EQ(times("30 * * * *", 2026y / 3 / 29, "Europe/Berlin"),
            "03-29T00:30 03-29T01:30 03-29T02:30 ");
  EXPECT_EQ(times("*/30 2 * * *", 2026y / 3 / 29, "Europe/Berlin"),
            "03-30T00:00 03-30T00:30 03-31T00:00 ");
}

TEST(Crontab, ATimeInTheRepeatedHourIsDueOnceUnlessItHasAStar) {
  EXPECT_EQ(times("30 2 * * *", 2026y / 10 / 25, "Europe/Berlin"),
            "10-25T00:30 10-26T01:30 10-27T01:30 ");
  EXPECT_EQ(times("*/30 2 * * *", 2026y / 10 / 25, "Europe/Berlin"),
            "10-25T00:00 10-25T00:30 10-25T01:00 ");
}

TEST(Crontab, EitherDayFieldMayMatchUnlessOneStartsWithAStar) {
  EXPECT_EQ(times("0 0 13 * FRI", 2026y / 1 / 8), "01-09T00:00 01-13T00:00 01-16T00:00 ");
  EXPECT_EQ(times("0 0 */2 * 5", 2026y / 1 / 8), "01-09T00:00 01-23T00:00 02-13T00:00 ");
  EXPECT_EQ(times("0 0 * * 7", 2026y / 1 / 1), times("@weekly", 2026y / 1 / 1));
  EXPECT_EQ(times("0 0 29 feb *", 2026y / 1 / 1), "02-29T00:00 02-29T00:00 02-29T00:00 ");
}

TEST(Crontab, InvalidLinesAndLinesThatAreNeverDueAreRefused) {
  for (const char* text :
       {"59 23 31 2 *", "", "* * * *", "0 * * * * *", "60 * * * *", "*/0 * * * *", "5/10 * * * *",
        "5-1 * * * *", "1, * * * *", "@reboot", "TZ=UTC 0 0 * * *", "0 0 0 * *"}) {
    EXPECT_FALSE(parse_crontab(text)) << text;
  }
}

}  // namespace
}  // namespace muster::workloads
