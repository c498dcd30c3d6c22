#include "base/query/crontab.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <vector>

#include "base/problem.h"
#include "base/text.h"

namespace muster {
namespace {

namespace chrono = std::chrono;

struct CronField {
  const char* name;
  unsigned first;
  unsigned last;
  std::string_view words;  // a three-letter name for each value, starting at `first`
};
constexpr std::array kCronFields{CronField{"minute", 0, 59, ""}, CronField{"hour", 0, 23, ""},
                                 CronField{"day of the month", 1, 31, ""},
                                 CronField{"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                 CronField{"day of the week", 0, 7, "sunmontuewedthufrisat"}};

constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kNicknames{
    {{"@yearly", "0 0 1 1 *"},
     {"@annually", "0 0 1 1 *"},
     {"@monthly", "0 0 1 * *"},
     {"@weekly", "0 0 * * 0"},
     {"@daily", "0 0 * * *"},
     {"@midnight", "0 0 * * *"},
     {"@hourly", "0 * * * *"}}};

bool has_bit(std::uint64_t bits, std::int64_t bit) { return ((bits >> bit) & 1) != 0; }

std::optional<unsigned> value_in(std::string_view text, const CronField& field) {
  for (std::size_t at = 0; at < field.words.size(); at += 3) {
    if (field.words.substr(at, 3) == text) return field.first + at / 3;
  }
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool whole = error == std::errc() && end == text.data() + text.size();
  return whole && value >= field.first && value <= field.last ? std::optional(value) : std::nullopt;
}

// Parses *, 5 or 1-5. A star or a range may have a step such as /2. Returns 0 for any other text.
std::uint64_t bits_of(std::string_view item, const CronField& field) {
  const std::size_t slash = item.find('/');
  const std::string_view range = item.substr(0, slash);
  const std::size_t dash = range.find('-');
  const bool all = range == "*";
  const auto first = all ? field.first : value_in(range.substr(0, dash), field);
  auto last = all                  ? field.last
              : dash == range.npos ? first
                                   : value_in(range.substr(dash + 1), field);
  const auto step =
      slash == item.npos ? 1 : value_in(item.substr(slash + 1), {"", 1, field.last + 1, ""});
  if (!first || !last || !step || (slash != item.npos && !all && dash == range.npos)) return 0;
  if (field.last == 7 && *last == 0 && *first != 0) last = 7;  // in sat-sun, Sunday is 7
  std::uint64_t bits = 0;
  for (unsigned value = *first; value <= *last; value += *step) bits |= std::uint64_t{1} << value;
  return bits;
}

bool is_its_day(const Crontab& line, chrono::sys_days day) {
  const chrono::year_month_day date(day);
  if (!has_bit(line.months, unsigned(date.month()))) return false;
  const bool of_month = has_bit(line.days, unsigned(date.day()));
  const bool of_week = has_bit(line.weekdays, chrono::weekday(day).c_encoding());
  return line.either_day ? of_month || of_week : of_month && of_week;
}

// Weekdays need no test, because every date falls on each day of the week in some year.
bool is_ever_due(const Crontab& line) {
  for (unsigned month = 1; month <= 12; ++month) {
    const unsigned days =
        unsigned((chrono::year(2000) / chrono::month(month) / chrono::last).day());
    const bool fits = line.either_day || (line.days & ((std::uint64_t{2} << days) - 1)) != 0;
    if (has_bit(line.months, month) && fits) return true;
  }
  return false;
}

// Both `after` and the result are local times.
WallTime next_on_the_clock(const Crontab& line, WallTime after) {
  const auto first = chrono::floor<chrono::minutes>(after) + chrono::minutes(1);
  auto day = chrono::floor<chrono::days>(first);
  for (auto minute = (first - day).count();; day += chrono::days(1), minute = 0) {
    if (!is_its_day(line, day)) continue;
    for (; minute < std::int64_t{24} * 60; ++minute) {
      if (!has_bit(line.hours, minute / 60)) {
        minute += 59 - minute % 60;
      } else if (has_bit(line.minutes, minute % 60)) {
        return day + chrono::minutes(minute);
      }
    }
  }
}

// The first moment at which the UTC offset differs from that at `from`. Pre: it differs at `to`.
WallTime change_between(const Zone& zone, WallTime from, WallTime to) {
  const chrono::seconds offset = zone(from);
  while (to - from > chrono::milliseconds(1)) {
    const WallTime middle = from + (to - from) / 2;
    (zone(middle) == offset ? from : to) = middle;
  }
  return to;
}

// Whether the same local time already occurred shortly before, because the clocks were set back.
bool is_repeated(const Zone& zone, WallTime at) {
  const chrono::seconds before = zone(at - chrono::hours(3));
  return before > zone(at) && zone(at - (before - zone(at))) == before;
}

}  // namespace

Result<Crontab> parse_crontab(std::string_view text) {
  const auto refuse = [&](const std::string& why) {
    return fail(Code::InvalidArgument, in_quotes(text) + " " + why);
  };
  if (text.size() > kScheduleBytesMax) return refuse("is too long");
  const std::string lower = lower_case(std::string(text));
  if (lower.find("tz=") != lower.npos) return refuse("names a time zone: write timeZone");
  std::vector<std::string_view> words = split_nonempty(lower, " \t");
  if (words.size() == 1 && words.front() == "@reboot") {
    return refuse(
        "is not supported: muster starts workloads after every boot, so remove job, and write "
        "`on: every node` to run one on each node");
  }
  for (const auto& [nickname, meant] : kNicknames) {
    if (words.size() == 1 && words.front() == nickname) words = split(meant, " ");
  }
  if (words.size() != kCronFields.size()) {
    return refuse(
        "is no schedule: write minute, hour, day of the month, month and day of the week, or "
        "@hourly, @daily, @weekly, @monthly or @yearly");
  }
  std::array<std::uint64_t, kCronFields.size()> bits{};
  for (std::size_t i = 0; i < bits.size(); ++i) {
    const CronField& field = kCronFields[i];
    for (const std::string_view item : split(words[i], ",")) {
      const std::uint64_t some = bits_of(item, field);
      bits[i] |= some;
      if (some != 0) continue;
      return refuse("has " + in_quotes(item) + " as its " + field.name +
                    ": write *, a number from " + std::to_string(field.first) + " to " +
                    std::to_string(field.last) +
                    " or a rising range; */N and A-B/N take every Nth");
    }
  }
  const auto any = [&](std::size_t i) { return words[i].starts_with('*'); };
  const Crontab line{bits[0],
                     bits[1],
                     bits[2],
                     bits[3],
                     (bits[4] | bits[4] >> 7) & 0x7f,
                     !any(2) && !any(4),
                     any(0) || any(1)};
  if (!is_ever_due(line)) return refuse("never comes: none of those months has such a day");
  return line;
}

WallTime next_time(const Crontab& line, const Zone& zone, WallTime after) {
  if (!zone) return next_on_the_clock(line, after);
  // The search looks for a change of the UTC offset in steps of one day, because clocks change at
  // most once a day. If a zone always skips the scheduled time, the search stops after 100 years.
  constexpr chrono::hours kHop{24};
  for (WallTime from = after;;) {
    const chrono::seconds offset = zone(from + chrono::milliseconds(1));
    const chrono::seconds skipped = offset - zone(from);
    const WallTime shown =
        next_on_the_clock(line, from + offset - std::max(skipped, chrono::seconds(0)));
    if (shown <= from + offset) {
      if (!line.has_wildcard_time) return from + chrono::milliseconds(1);
      if (from - after > chrono::years(100)) return from + chrono::milliseconds(1);
    }
    const WallTime due =
        (shown <= from + offset ? next_on_the_clock(line, from + offset) : shown) - offset;
    WallTime reached = from + chrono::milliseconds(1);
    while (reached < due && zone(std::min(reached + kHop, due)) == offset)
      reached = std::min(reached + kHop, due);
    if (reached < due) {
      from = change_between(zone, reached, std::min(reached + kHop, due)) - chrono::milliseconds(1);
    } else if (line.has_wildcard_time || !is_repeated(zone, due)) {
      return due;
    } else {
      from = due;
    }
  }
}

}  // namespace muster
