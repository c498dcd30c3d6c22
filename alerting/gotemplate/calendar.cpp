#include "alerting/gotemplate/calendar.h"

#include <algorithm>
#include <chrono>
#include <limits>

namespace muster::alerting::gotemplate {
namespace {

__extension__ using WideInteger = __int128;

constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::int64_t kYearsMax = 20'000;
constexpr std::int64_t kDaysMax = kYearsMax * 365;

WideInteger unix_nanoseconds(const Time& time) {
  return WideInteger{time.seconds} * kNanosecondsPerSecond + time.nanoseconds;
}

WideInteger floor_remainder(WideInteger number, WideInteger unit) {
  return (number % unit + unit) % unit;
}

std::int64_t saturated(WideInteger number) {
  using Limits = std::numeric_limits<std::int64_t>;
  return static_cast<std::int64_t>(std::clamp<WideInteger>(number, Limits::min(), Limits::max()));
}

std::optional<Time> time_at(WideInteger nanoseconds, const Location* location) {
  const WideInteger fraction = floor_remainder(nanoseconds, kNanosecondsPerSecond);
  const std::int64_t whole = saturated((nanoseconds - fraction) / kNanosecondsPerSecond);
  if (whole > kDaysMax * kSecondsPerDay || whole < -kDaysMax * kSecondsPerDay) return std::nullopt;
  return Time{whole, saturated(fraction), location};
}

ZoneState zone_at(const Location* location, std::int64_t unix_seconds) {
  return location != nullptr ? location->rules(unix_seconds) : ZoneState{0, "UTC"};
}

// Formats `number` / `unit` without trailing zeros in the fraction. `unit` is a power of ten.
std::string decimal_text(std::uint64_t number, std::uint64_t unit) {
  std::string fraction = std::to_string(unit + number % unit).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return std::to_string(number / unit) + (fraction.empty() ? "" : ".") + fraction;
}

}  // namespace

Location fixed_location(int offset_seconds, const std::string& abbreviation) {
  return {abbreviation,
          [state = ZoneState{offset_seconds, abbreviation}](std::int64_t) { return state; }};
}

Time time_of(WallTime wall) {
  return time_at(WideInteger{wall.time_since_epoch().count()} * 1'000'000, nullptr)
      .value_or(Time{});
}

CivilTime civil_of(const Time& time) {
  using namespace std::chrono;
  CivilTime civil{.zone = zone_at(time.location, time.seconds)};
  const sys_seconds local{std::chrono::seconds(time.seconds + civil.zone.offset_seconds)};
  const sys_days midnight = floor<days>(local);
  const year_month_day date(midnight);
  const auto second = static_cast<int>((local - midnight).count());
  civil.year = static_cast<int>(date.year());
  civil.month = static_cast<int>(static_cast<unsigned>(date.month()));
  civil.day = static_cast<int>(static_cast<unsigned>(date.day()));
  civil.hour = second / 3600;
  civil.minute = second / 60 % 60;
  civil.second = second % 60;
  civil.weekday = static_cast<int>(weekday(midnight).c_encoding());
  civil.year_day = static_cast<int>((midnight - sys_days(date.year() / 1 / 1)).count()) + 1;
  return civil;
}

int compare(const Time& one, const Time& other) {
  return static_cast<int>(std::clamp<std::int64_t>(difference(one, other), -1, 1));
}

std::int64_t difference(const Time& one, const Time& other) {
  return saturated(unix_nanoseconds(one) - unix_nanoseconds(other));
}

std::optional<Time> added(const Time& time, std::int64_t duration) {
  return time_at(unix_nanoseconds(time) + duration, time.location);
}

std::optional<Time> added_date(const Time& time, std::int64_t years, std::int64_t months,
                               std::int64_t days) {
  const CivilTime civil = civil_of(time);
  const WideInteger all_months = (WideInteger{civil.year} + years) * 12 + civil.month - 1 + months;
  const WideInteger month = floor_remainder(all_months, 12);
  const WideInteger year = (all_months - month) / 12;
  if (year > kYearsMax || year < -kYearsMax || days > kDaysMax || days < -kDaysMax)
    return std::nullopt;
  const std::chrono::sys_days first =
      std::chrono::year(static_cast<int>(year)) / static_cast<int>(month + 1) / 1;
  const std::int64_t local =
      (first.time_since_epoch().count() + civil.day - 1 + days) * kSecondsPerDay +
      (std::int64_t{civil.hour} * 60 + civil.minute) * 60 + civil.second;
  const int guess = zone_at(time.location, local).offset_seconds;
  const int offset = zone_at(time.location, local - guess).offset_seconds;
  return time_at(unix_nanoseconds({local - offset, time.nanoseconds}), time.location);
}

std::optional<Time> rounded(const Time& time, std::int64_t unit, bool nearest) {
  if (unit <= 0) return time;
  const WideInteger rest = floor_remainder(unix_nanoseconds(time) - unix_nanoseconds({}), unit);
  const bool up = nearest && 2 * rest >= unit;
  return time_at(unix_nanoseconds(time) - rest + (up ? unit : 0), time.location);
}

std::int64_t rounded_duration(std::int64_t duration, std::int64_t unit) {
  if (unit <= 0) return duration;
  const WideInteger half = duration < 0 ? -(unit / 2) : unit / 2;
  return saturated((duration + half) / unit * unit);
}

std::string duration_text(std::int64_t duration) {
  constexpr std::uint64_t kMinute = 60 * kNanosecondsPerSecond;
  if (duration == 0) return "0s";
  const auto bits = static_cast<std::uint64_t>(duration);
  const std::uint64_t size = duration < 0 ? 0 - bits : bits;
  std::string text = duration < 0 ? "-" : "";
  if (size < 1000) return text + std::to_string(size) + "ns";
  if (size < 1'000'000) return text + decimal_text(size, 1000) + "µs";
  if (size < kNanosecondsPerSecond) return text + decimal_text(size, 1'000'000) + "ms";
  if (size >= 60 * kMinute) text += std::to_string(size / kMinute / 60) + "h";
  if (size >= kMinute) text += std::to_string(size / kMinute % 60) + "m";
  return text + decimal_text(size % kMinute, kNanosecondsPerSecond) + "s";
}

}  // namespace muster::alerting::gotemplate
