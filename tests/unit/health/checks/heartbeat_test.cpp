#include "health/checks/heartbeat.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

using namespace std::chrono_literals;
using namespace std::chrono;

constexpr WallTime kFriday = sys_days(2030y / February / 1);

CheckRecord scheduled(const char* schedule, WallTime pinged_at, const char* zone = "") {
  CheckRecord record{.spec = {.name = "backup"}, .applied_at = kFriday, .pinged_at = pinged_at};
  ProbeOptions options;
  options.schedule = schedule;
  options.time_zone = zone;
  record.spec.probe.kind = ProbeKind::Heartbeat;
  record.spec.probe.options = options;
  record.spec.probe.timeout = 1h;
  record.spec.probe.failure_threshold = 1;
  return record;
}

TEST(Heartbeat, AJobForWeekdaysIsNotMissedAtTheWeekend) {
  EXPECT_EQ(ping_deadline(scheduled("30 2 * * 1-5", {})), kFriday + 3h + 30min);
  EXPECT_EQ(ping_deadline(scheduled("30 2 * * 1-5", kFriday + 3h)), kFriday + 72h + 3h + 30min);
}

TEST(Heartbeat, APingJustBeforeTheScheduledTimeCountsForIt) {
  EXPECT_EQ(ping_deadline(scheduled("0 2 * * *", kFriday + 2h - 2s)), kFriday + 27h);
  EXPECT_EQ(ping_deadline(scheduled("0 2 * * *", kFriday + 1h)), kFriday + 3h);
}

TEST(Heartbeat, TheScheduleIsInItsTimeZone) {
  const Zones zones = [](const std::string&) { return Zone([](WallTime) { return 3600s; }); };
  EXPECT_EQ(ping_deadline(scheduled("0 5 * * *", {}, "Europe/Berlin"), zones), kFriday + 5h);
}

TEST(Heartbeat, AJobThatHasStartedMustEndWithinTheTimeout) {
  CheckRecord record = scheduled("0 20 * * *", {});
  record.started_at = kFriday + 2h;
  EXPECT_EQ(ping_deadline(record), kFriday + 3h);
}

TEST(Heartbeat, APingThatIsDueInPlannedDowntimeIsNotMissed) {
  CheckRecord record = scheduled("0 * * * *", kFriday);
  record.planned = {{kFriday + 30min, kFriday + 3h}};
  record.started_at = kFriday + 1h;
  EXPECT_EQ(ping_deadline(record), kFriday + 4h);
  record.spec.probe.options = ProbeOptions();
  record.spec.probe.period = 2h;
  EXPECT_EQ(ping_deadline(record), kFriday + 6h);
}

}  // namespace
}  // namespace muster::health
