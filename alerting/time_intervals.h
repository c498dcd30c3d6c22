// Parses and evaluates Alertmanager's time intervals, such as office hours.
//
// Pure. A time is in an interval if each non-empty list has a range that contains the time.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/time.h"
#include "base/time_zone.h"
#include "base/uptime.h"

namespace muster::alerting {

struct Span {  // Both ends are inclusive.
  int first = 0;
  int last = 0;
  bool operator==(const Span&) const = default;
};

struct TimeInterval {
  std::vector<Span> minutes{};   // of the day, 0 to 1439
  std::vector<Span> weekdays{};  // Sunday is 0
  std::vector<Span> days{};      // of the month; -1 is the last
  std::vector<Span> months{};    // January is 1
  std::vector<Span> years{};
  Zone zone{};  // UTC if not set
};
using TimeIntervals = std::vector<TimeInterval>;

[[nodiscard]] bool contains(const TimeIntervals& intervals, WallTime at);
// Returns the rest of the occurrence that contains `at`, starting at that minute, or else the next
// occurrence within 400 days. The result is at most 31 days long.
[[nodiscard]] std::optional<TimeSpan> next_occurrence(const TimeIntervals& intervals, WallTime at);

// Each parser fails with InvalidArgument and a message for the user.
[[nodiscard]] Result<Span> read_times(std::string_view start, std::string_view end);  // "09:00"
[[nodiscard]] Result<Span> read_weekdays(std::string_view text);  // "monday:friday"
[[nodiscard]] Result<Span> read_days(std::string_view text);      // "1:5", "-1"
[[nodiscard]] Result<Span> read_months(std::string_view text);    // "may:august", "12"
[[nodiscard]] Result<Span> read_years(std::string_view text);     // "2030:2032"

}  // namespace muster::alerting
