// Times and durations that behave like those of Go's package time.
//
// Pure. A duration is a number of nanoseconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "alerting/gotemplate/environment.h"

namespace muster::alerting::gotemplate {

inline constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;
inline constexpr std::int64_t kZeroTimeSeconds = -62'135'596'800;  // 0001-01-01T00:00:00Z

struct Location {
  std::string name;
  ZoneRules rules;
};
// `abbreviation` is also the name of the location, and may be empty.
[[nodiscard]] Location fixed_location(int offset_seconds, const std::string& abbreviation);

// A point in time, within 20,000 years of 1970.
struct Time {
  std::int64_t seconds = kZeroTimeSeconds;  // Unix time
  std::int64_t nanoseconds = 0;             // 0 to 999,999,999
  const Location* location = nullptr;       // null: UTC
};
[[nodiscard]] Time time_of(WallTime wall);

// The local date and time of a Time at its location.
struct CivilTime {
  int year = 0;
  int month = 1;
  int day = 1;
  int hour = 0;
  int minute = 0;
  int second = 0;
  int weekday = 0;   // 0: Sunday
  int year_day = 1;  // from 1
  ZoneState zone{};
};
[[nodiscard]] CivilTime civil_of(const Time& time);

[[nodiscard]] int compare(const Time& one, const Time& other);              // -1, 0 or 1
[[nodiscard]] std::int64_t difference(const Time& one, const Time& other);  // saturates

// These return nothing if the result is outside the range of Time.
[[nodiscard]] std::optional<Time> added(const Time& time, std::int64_t duration);
[[nodiscard]] std::optional<Time> added_date(const Time& time, std::int64_t years,
                                             std::int64_t months, std::int64_t days);
// Rounds to a multiple of `unit` since the zero time: to the nearest if `nearest`, otherwise down.
[[nodiscard]] std::optional<Time> rounded(const Time& time, std::int64_t unit, bool nearest);

// Rounds to the nearest multiple of `unit`, with halves away from zero. Saturates.
[[nodiscard]] std::int64_t rounded_duration(std::int64_t duration, std::int64_t unit);
[[nodiscard]] std::string duration_text(std::int64_t duration);  // 1h2m3.5s

}  // namespace muster::alerting::gotemplate
