#include "alerting/time_intervals.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <span>
#include <utility>

#include "base/problem.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

constexpr int kMinutesADay = 24 * 60;
constexpr std::array<std::string_view, 7> kWeekdays{"sunday",   "monday", "tuesday", "wednesday",
                                                    "thursday", "friday", "saturday"};
constexpr std::array<std::string_view, 12> kMonths{"january",   "february", "march",    "april",
                                                   "may",       "june",     "july",     "august",
                                                   "september", "october",  "november", "december"};

bool within(const std::vector<Span>& spans, int value) {
  return spans.empty() || std::any_of(spans.begin(), spans.end(), [&](const Span& span) {
           return span.first <= value && value <= span.last;
         });
}

WallTime local_time(const TimeInterval& interval, WallTime at) {
  return interval.zone ? at + interval.zone(at) : at;
}

int minute_of_day(WallTime local) {
  using namespace std::chrono;
  return static_cast<int>(floor<minutes>(local - floor<days>(local)).count());
}

bool has_day(const TimeInterval& interval, WallTime local) {
  using namespace std::chrono;
  const auto midnight = floor<days>(local);
  const year_month_day date(midnight);
  const auto number = [](auto part) { return static_cast<int>(static_cast<unsigned>(part)); };
  const int length = number((date.year() / date.month() / last).day());
  std::vector<Span> of_month = interval.days;
  for (Span& span : of_month) {
    for (int* end : {&span.first, &span.last}) *end += *end < 0 ? length + 1 : 0;
  }
  return within(interval.weekdays, static_cast<int>(weekday(midnight).c_encoding())) &&
         within(of_month, number(date.day())) && within(interval.months, number(date.month())) &&
         within(interval.years, static_cast<int>(date.year()));
}

bool holds(const TimeInterval& interval, WallTime at) {
  const WallTime local = local_time(interval, at);
  return within(interval.minutes, minute_of_day(local)) && has_day(interval, local);
}

// Returns the first full minute from `at` on at which holds() equals `wanted`, or else `limit`.
// Only the boundaries of days and of minute ranges are examined.
WallTime first_time(const TimeInterval& interval, bool wanted, WallTime at, WallTime limit) {
  using std::chrono::minutes;
  while (at < limit) {
    const WallTime local = local_time(interval, at);
    const int minute = minute_of_day(local);
    const bool is_day = has_day(interval, local);
    if ((is_day && within(interval.minutes, minute)) == wanted) return at;
    int next = kMinutesADay;
    for (const Span& span : is_day ? interval.minutes : std::span<const Span>()) {
      for (const int edge : {span.first, span.last + 1})
        next = edge > minute ? std::min(next, edge) : next;
    }
    minutes step(next - minute);
    while (step > minutes(1) && local_time(interval, at + step) != local + step)
      step /= 2;  // the time zone's offset changes within this step
    at += step;
  }
  return limit;
}

std::optional<int> number_in(std::string_view text, int least, int most) {
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool good = error == std::errc() && end == text.data() + text.size();
  return good && value >= least && value <= most ? std::optional(value) : std::nullopt;
}

std::optional<int> index_in(std::span<const std::string_view> names, std::string_view text) {
  const auto found = std::find_if(names.begin(), names.end(), [&](std::string_view name) {
    return equal_ignoring_case(name, text);
  });
  return found == names.end() ? std::nullopt
                              : std::optional(static_cast<int>(found - names.begin()));
}

template <class Read>
Result<Span> span_in(std::string_view text, const char* expected, const Read& read) {
  const std::size_t colon = text.find(':');
  const std::optional<int> first = read(text.substr(0, colon));
  const std::optional<int> last = colon == text.npos ? first : read(text.substr(colon + 1));
  if (!first || !last) {
    return fail(Code::InvalidArgument,
                std::string("expected ") + expected + ", found " + in_quotes(text));
  }
  // A negative day counts from the end of the month, so it is treated as later than a positive one.
  if ((*first < 0) == (*last < 0) ? *first > *last : *first < 0) {
    return fail(Code::InvalidArgument,
                in_quotes(text) + " ends before it begins: write two ranges");
  }
  return Span{*first, *last};
}

std::optional<int> minute_in(std::string_view text) {
  if (text.size() != 5 || text[2] != ':') return std::nullopt;
  const auto hour = number_in(text.substr(0, 2), 0, 24);
  const auto minute = number_in(text.substr(3), 0, 59);
  if (!hour || !minute || *hour * 60 + *minute > kMinutesADay) return std::nullopt;
  return *hour * 60 + *minute;
}

}  // namespace

bool contains(const TimeIntervals& intervals, WallTime at) {
  return std::any_of(intervals.begin(), intervals.end(),
                     [&](const TimeInterval& one) { return holds(one, at); });
}

std::optional<TimeSpan> next_occurrence(const TimeIntervals& intervals, WallTime at) {
  using namespace std::chrono;
  const WallTime first = floor<minutes>(at);
  const WallTime never = first + days(400);
  TimeSpan span{never};
  for (const TimeInterval& one : intervals) span.from = first_time(one, true, first, span.from);
  if (span.from == never) return std::nullopt;
  span.until = span.from;
  for (WallTime before{}; std::exchange(before, span.until) != span.until;) {
    for (const TimeInterval& one : intervals)
      span.until = first_time(one, false, span.until, span.from + days(31));
  }
  return span;
}

Result<Span> read_times(std::string_view start, std::string_view end) {
  const auto first = minute_in(start);
  const auto behind = minute_in(end);
  if (!first || !behind) {
    return fail(Code::InvalidArgument,
                "expected a start_time and an end_time as HH:MM, from 00:00 to 24:00, found " +
                    in_quotes(first ? end : start));
  }
  if (*first >= *behind) {
    return fail(Code::InvalidArgument,
                "it ends before it begins: over midnight write two, to 24:00 and from 00:00");
  }
  return Span{*first, *behind - 1};
}

Result<Span> read_weekdays(std::string_view text) {
  return span_in(text, "a day such as monday, or monday:friday; weeks begin on sunday",
                 [](std::string_view one) { return index_in(kWeekdays, one); });
}

Result<Span> read_days(std::string_view text) {
  return span_in(text, "a day such as 1, 1:5, or -1 for the last", [](std::string_view one) {
    const auto day = number_in(one, -31, 31);
    return day == 0 ? std::nullopt : day;
  });
}

Result<Span> read_months(std::string_view text) {
  return span_in(text, "a month such as may, 5, or may:august", [](std::string_view one) {
    const auto named = index_in(kMonths, one);
    return named ? std::optional(*named + 1) : number_in(one, 1, 12);
  });
}

Result<Span> read_years(std::string_view text) {
  return span_in(text, "a year such as 2030, or 2030:2032",
                 [](std::string_view one) { return number_in(one, 1, 9999); });
}

}  // namespace muster::alerting
