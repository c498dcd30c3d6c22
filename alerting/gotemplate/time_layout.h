// Formats and parses times with Go's layouts, such as "2006-01-02 15:04:05 MST".
//
// Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "alerting/gotemplate/calendar.h"

namespace muster::alerting::gotemplate {

inline constexpr std::string_view kRfc3339Layout = "2006-01-02T15:04:05.999999999Z07:00";
inline constexpr std::string_view kDefaultLayout = "2006-01-02 15:04:05.999999999 -0700 MST";

[[nodiscard]] std::string format_time(const Time& time, std::string_view layout);

struct ParsedTime {
  Time time;                     // in UTC
  std::optional<Location> zone;  // the zone that the text names, unless that is UTC
};
// Returns nothing if `text` does not match the layout, or is not a valid date and time.
[[nodiscard]] std::optional<ParsedTime> parse_time(std::string_view layout, std::string_view text);

[[nodiscard]] std::string_view month_name(std::int64_t month);      // Pre: 1 to 12
[[nodiscard]] std::string_view weekday_name(std::int64_t weekday);  // Pre: 0 (Sunday) to 6

}  // namespace muster::alerting::gotemplate
