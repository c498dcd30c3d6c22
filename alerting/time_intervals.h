// Is it office hours?
//
// Pure. Alertmanager's time intervals: a moment is in one when it is in
// one range of each list that is not empty.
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

struct Span {  // both ends belong to it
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
  Zone zone{};  // none: UTC
};
using TimeIntervals = std::vector<TimeInterval>;

[[nodiscard]] bool contains(const TimeIntervals& intervals, WallTime at);
// The occurrence that contains `at`, from that minute on, or else the next one within 400 days. It
// is cut off after 31 days.
[[nodiscard]] std::optional<TimeSpan> next_occurrence(const TimeIntervals& intervals, WallTime at);

// Each fails with InvalidArgument, in words for who wrote it.
[[nodiscard]] Result<Span> read_times(std::string_view start, std::string_view end);  // "09:00"
[[nodiscard]] Result<Span> read_weekdays(std::string_view text);  // "monday:friday"
[[nodiscard]] Result<Span> read_days(std::string_view text);      // "1:5", "-1"
[[nodiscard]] Result<Span> read_months(std::string_view text);    // "may:august", "12"
[[nodiscard]] Result<Span> read_years(std::string_view text);     // "2030:2032"

}  // namespace muster::alerting
