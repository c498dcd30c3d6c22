// Tests recurring silences and the search for the next occurrence of a time interval.
#include "alerting/recurring_silences.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;
using namespace std::chrono;

constexpr WallTime kSunday = sys_days(2030y / February / 3);

TimeSpan span_of(WallTime from, WallTime until) { return {from, until}; }
TimeIntervals sunday_night() { return {{.minutes = {{120, 239}}, .weekdays = {{0, 0}}}}; }

TEST(NextOccurrence, ReturnsTheRestOfTheCurrentOccurrenceOrTheNext) {
  EXPECT_EQ(next_occurrence(sunday_night(), kSunday), span_of(kSunday + 2h, kSunday + 4h));
  EXPECT_EQ(next_occurrence(sunday_night(), kSunday + 3h), span_of(kSunday + 3h, kSunday + 4h));
  EXPECT_EQ(next_occurrence(sunday_night(), kSunday + 4h), span_of(kSunday + 170h, kSunday + 172h));
  EXPECT_EQ(next_occurrence({{.years = {{2020, 2020}}}}, kSunday), std::nullopt);
}

TEST(NextOccurrence, JoinsEntriesAndFollowsAChangeOfTheClocks) {
  const Zone spring = [](WallTime at) { return at < kSunday + 1h ? 3600s : 7200s; };
  const TimeIntervals night{{.minutes = {{0, 299}}, .weekdays = {{0, 0}}, .zone = spring},
                            {.minutes = {{1320, 1439}}, .weekdays = {{6, 6}}, .zone = spring}};
  EXPECT_EQ(next_occurrence(night, kSunday - 48h), span_of(kSunday - 3h, kSunday + 3h));
}

TEST(NextOccurrence, ExaminesEachDayOnce) {
  int lookups = 0;
  const Zone counted = [&](WallTime) { return 0s * ++lookups; };
  EXPECT_EQ(next_occurrence({{.years = {{2020, 2020}}, .zone = counted}}, kSunday), std::nullopt);
  EXPECT_LE(lookups, 2 * 400);
}

TEST(RecurringSilences, ASilenceIsMovedWhenItIsOverAndAgainIfTheMoveWasLost) {
  AlertingConfig config;
  config.time_intervals["nights"] = sunday_night();
  const auto shared = std::make_shared<const AlertingConfig>(std::move(config));
  ClusterState state;
  state.silences["s"] = {.matchers = {},
                         .starts = kSunday + 2h,
                         .ends = kSunday + 4h,
                         .created_by = "",
                         .comment = "",
                         .is_downtime = true,
                         .during = "nights"};
  RecurringSilences silences;
  const auto due_at = [&](WallTime::duration time) {
    return silences.take_due(state, shared, kSunday + time, Instant(time));
  };
  EXPECT_TRUE(due_at(1h).empty());
  EXPECT_TRUE(due_at(3h + 30min).empty());
  const std::vector<MoveSilence> next{{"s", kSunday + 170h, kSunday + 172h}};
  EXPECT_EQ(due_at(4h), next);
  EXPECT_TRUE(due_at(4h + 1s).empty());
  EXPECT_EQ(due_at(4h + 3s), next);
}

}  // namespace
}  // namespace muster::alerting
