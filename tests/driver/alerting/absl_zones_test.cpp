// Tests time intervals with real time zones.
#include "base/io/absl_zones.h"

#include <gtest/gtest.h>

#include "alerting/payload.h"
#include "alerting/time_intervals.h"

namespace muster::alerting {
namespace {

bool at(const TimeInterval& interval, const char* time) {
  return contains({interval}, from_iso8601(time).value());
}

TEST(Zones, OfficeHoursFollowTheChangeToSummerTimeAndBack) {
  const TimeInterval office{.minutes = {read_times("09:00", "17:00").value()},
                            .weekdays = {read_weekdays("monday:Friday").value()},
                            .zone = load_zone("Europe/Berlin").value()};
  // The clocks change on the Sundays 28 March and 31 October 2027.
  for (const char* time :
       {"2027-03-26T08:00:00Z", "2027-03-26T15:59:59.999Z", "2027-03-29T07:00:00Z",
        "2027-10-29T09:00:00+02:00", "2027-11-01T15:30:00Z"}) {
    EXPECT_TRUE(at(office, time)) << time;
  }
  for (const char* time : {"2027-03-26T07:59:59Z", "2027-03-26T16:00:00Z", "2027-03-28T10:00:00Z",
                           "2027-03-29T15:00:00Z", "2027-11-01T07:30:00Z"}) {
    EXPECT_FALSE(at(office, time)) << time;
  }
}

TEST(Zones, DaysCountFromEitherEndOfTheirMonth) {
  const TimeInterval last{.days = {read_days("-2:-1").value()},
                          .months = {read_months("february").value()}};
  EXPECT_TRUE(at(last, "2027-02-27T00:00:00Z"));
  EXPECT_FALSE(at(last, "2028-02-27T00:00:00Z"));
  EXPECT_FALSE(at(last, "2027-03-31T00:00:00Z"));
  EXPECT_FALSE(read_days("-1:5"));
  EXPECT_FALSE(read_weekdays("saturday:sunday"));
}

TEST(Zones, RejectsAnythingButAZoneName) {
  for (const char* name :
       {"", "localtime", "Local", "/etc/localtime", "Europe/../UTC", "file:UTC"}) {
    EXPECT_FALSE(load_zone(name)) << name;
  }
}

}  // namespace
}  // namespace muster::alerting
