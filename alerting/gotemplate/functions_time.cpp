// Alertmanager's functions on times, and the methods of Go's times and durations.
#include <cmath>
#include <limits>

#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/literals.h"
#include "alerting/gotemplate/printing.h"
#include "alerting/gotemplate/scalar_format.h"
#include "alerting/gotemplate/time_layout.h"

namespace muster::alerting::gotemplate {
namespace {

Result<Value> time_result(const std::optional<Time>& time) {
  if (!time) return invalid("the time is out of range");
  return Value::of_time(*time);
}

Result<Value> duration_result(std::int64_t duration) {
  return Value::of_integer(duration, Type::Duration);
}

Result<Value> at_location(Time time, const Result<const Location*>& location) {
  if (!location) return tl::unexpected(location.error());
  time.location = *location;
  return Value::of_time(time);
}

Result<Value> formatted(const Value& time, const Value& layout, const Call& call) {
  if (auto paid = call.work.spend(layout.size()); !paid) return tl::unexpected(paid.error());
  return call.keep(format_time(time.time(), layout.text()));
}

// If the text is not a valid time, returns the zero time, or an error if `Must`.
template <bool Must>
Result<Value> to_date(const Call& call) {
  if (auto paid = call.work.spend(call[0].size()); !paid) return tl::unexpected(paid.error());
  auto parsed = parse_time(call[0].text(), call[1].text());
  if (!parsed && Must)
    return invalid(in_quotes(call[1].text()) + " is not a time like " + in_quotes(call[0].text()));
  if (!parsed) return Value::of_time({});
  if (!parsed->zone) return Value::of_time(parsed->time);
  return at_location(parsed->time, call.work.keep(std::move(*parsed->zone)));
}

template <int CivilTime::*Part, Type As = Type::Int>
Result<Value> civil_part(const Call& call) {
  return Value::of_integer(civil_of(call[0].time()).*Part, As);
}

// Overflow wraps around as in Go, for example for the nanoseconds of the zero time.
template <std::int64_t PerSecond>
Result<Value> unix_time(const Call& call) {
  const Time time = call[0].time();
  const std::uint64_t count =
      static_cast<std::uint64_t>(time.seconds) * PerSecond +
      static_cast<std::uint64_t>(time.nanoseconds / (kNanosecondsPerSecond / PerSecond));
  return Value::of_integer(static_cast<std::int64_t>(count), Type::Int64);
}

template <int Order>
Result<Value> compares_as(const Call& call) {
  return Value::of_bool(compare(call[0].time(), call[1].time()) == Order);
}

template <bool Nearest>
Result<Value> rounded_time(const Call& call) {
  return time_result(rounded(call[0].time(), call[1].integer(), Nearest));
}

// Converts the whole units and the remainder separately, so that the last digits match Go's.
double in_units(std::int64_t duration, std::int64_t unit) {
  const std::int64_t whole = duration / unit;
  return static_cast<double>(whole) +
         static_cast<double>(duration % unit) / static_cast<double>(unit);
}

template <std::int64_t Seconds>
Result<Value> fractional_units(const Call& call) {
  return Value::of_float(in_units(call[0].integer(), Seconds * kNanosecondsPerSecond));
}

template <std::int64_t Nanoseconds>
Result<Value> whole_units(const Call& call) {
  return Value::of_integer(call[0].integer() / Nanoseconds, Type::Int64);
}

Result<Value> truncated_duration(const Call& call) {
  const std::int64_t unit = call[1].integer();
  return duration_result(unit <= 0 ? call[0].integer() : call[0].integer() / unit * unit);
}

Result<Value> absolute_duration(const Call& call) {
  return duration_result(
      std::abs(std::max(call[0].integer(), -std::numeric_limits<std::int64_t>::max())));
}

Result<Value> as_string(const Call& call) { return call.keep(print(call.arguments, call.work)); }

std::string four_digits(double number) {
  return format_float(number, {.verb = 'g', .precision = 4}).value_or("");
}

// Formats `count` seconds like "1d 2h 3m 4s", "1.234s" or "12.34ms".
Result<std::string> readable_duration(double count) {
  if (!std::isfinite(count)) return four_digits(count);
  if (std::abs(count) >= 0x1p63) return invalid("the duration is out of range");
  if (std::abs(count) < 60) {
    std::string unit = "s";
    for (const char prefix : std::string_view("munpfazy")) {
      if (count == 0 || std::abs(count) >= 1) break;
      unit = {prefix, 's'};
      count *= 1000;
    }
    return four_digits(count == 0 ? 0 : count) + unit;
  }
  const auto whole = static_cast<std::int64_t>(std::abs(count));
  std::string text = count < 0 ? "-" : "";
  if (whole >= 86'400) text += std::to_string(whole / 86'400) + "d ";
  if (whole >= 3600) text += std::to_string(whole / 3600 % 24) + "h ";
  return text + std::to_string(whole / 60 % 60) + "m " + std::to_string(whole % 60) + "s";
}

Result<Value> humanize_duration(const Call& call) {
  const Value& value = call[0];
  std::optional<double> count;  // in seconds
  if (value.type() == Type::Duration) {
    count = in_units(value.integer(), kNanosecondsPerSecond);
  } else if (value.type() == Type::Int || value.type() == Type::Int64) {
    count = static_cast<double>(value.integer());
  } else if (value.type() == Type::Float) {
    count = value.real();
  } else if (value.type() == Type::String) {
    count = parse_float(value.text());
    if (!count) return invalid(in_quotes(value.text()) + " is not a number");
  } else {
    return wrong_type("cannot take seconds from", value.type());
  }
  return call.keep(readable_duration(*count));
}

using TimeOutcome = Result<Value>;

// clang-format off
constexpr auto kTimeFunctions = std::to_array<Function>({
    {"now", Type::Time, {},
     [](const Call& c) { return at_location(c.work.now(), c.work.location("Local")); }},
    {"since", Type::Duration, {Type::Time},
     [](const Call& c) { return duration_result(difference(c.work.now(), c[0].time())); }},
    {"date", Type::String, {Type::String, Type::Time},
     [](const Call& c) { return formatted(c[1], c[0], c); }},
    {"tz", Type::Time, {Type::String, Type::Time},
     [](const Call& c) { return at_location(c[1].time(), c.work.location(c[0].text())); }},
    {"toDate", Type::Time, {Type::String, Type::String}, to_date<false>},
    {"mustToDate", Type::Time, {Type::String, Type::String}, to_date<true>},
    {"humanizeDuration", Type::String, {Type::Any}, humanize_duration},

    {"Format", Type::String, {Type::Time, Type::String},
     [](const Call& c) { return formatted(c[0], c[1], c); }},
    {"Unix", Type::Int64, {Type::Time}, unix_time<1>},
    {"UnixMilli", Type::Int64, {Type::Time}, unix_time<1000>},
    {"UnixMicro", Type::Int64, {Type::Time}, unix_time<1'000'000>},
    {"UnixNano", Type::Int64, {Type::Time}, unix_time<kNanosecondsPerSecond>},
    {"Year", Type::Int, {Type::Time}, civil_part<&CivilTime::year>},
    {"Month", Type::Month, {Type::Time}, civil_part<&CivilTime::month, Type::Month>},
    {"Day", Type::Int, {Type::Time}, civil_part<&CivilTime::day>},
    {"YearDay", Type::Int, {Type::Time}, civil_part<&CivilTime::year_day>},
    {"Weekday", Type::Weekday, {Type::Time}, civil_part<&CivilTime::weekday, Type::Weekday>},
    {"Hour", Type::Int, {Type::Time}, civil_part<&CivilTime::hour>},
    {"Minute", Type::Int, {Type::Time}, civil_part<&CivilTime::minute>},
    {"Second", Type::Int, {Type::Time}, civil_part<&CivilTime::second>},
    {"Nanosecond", Type::Int, {Type::Time},
     [](const Call& c) -> TimeOutcome { return Value::of_integer(c[0].time().nanoseconds); }},
    {"IsZero", Type::Bool, {Type::Time},
     [](const Call& c) -> TimeOutcome { return Value::of_bool(compare(c[0].time(), {}) == 0); }},
    {"IsDST", Type::Bool, {Type::Time},
     [](const Call& c) -> TimeOutcome {
       return Value::of_bool(civil_of(c[0].time()).zone.daylight_saving);
     }},
    {"Before", Type::Bool, {Type::Time, Type::Time}, compares_as<-1>},
    {"Equal", Type::Bool, {Type::Time, Type::Time}, compares_as<0>},
    {"After", Type::Bool, {Type::Time, Type::Time}, compares_as<1>},
    {"Compare", Type::Int, {Type::Time, Type::Time},
     [](const Call& c) -> TimeOutcome {
       return Value::of_integer(compare(c[0].time(), c[1].time()));
     }},
    {"Sub", Type::Duration, {Type::Time, Type::Time},
     [](const Call& c) { return duration_result(difference(c[0].time(), c[1].time())); }},
    {"Add", Type::Time, {Type::Time, Type::Duration},
     [](const Call& c) { return time_result(added(c[0].time(), c[1].integer())); }},
    {"AddDate", Type::Time, {Type::Time, Type::Int, Type::Int, Type::Int},
     [](const Call& c) {
       return time_result(added_date(c[0].time(), c[1].integer(), c[2].integer(), c[3].integer()));
     }},
    {"Round", Type::Time, {Type::Time, Type::Duration}, rounded_time<true>},
    {"Truncate", Type::Time, {Type::Time, Type::Duration}, rounded_time<false>},
    {"UTC", Type::Time, {Type::Time},
     [](const Call& c) { return at_location(c[0].time(), c.work.location("UTC")); }},
    {"Local", Type::Time, {Type::Time},
     [](const Call& c) { return at_location(c[0].time(), c.work.location("Local")); }},
    {"In", Type::Time, {Type::Time, Type::Location},
     [](const Call& c) { return at_location(c[0].time(), c[1].location()); }},
    {"Location", Type::Location, {Type::Time},
     [](const Call& c) -> TimeOutcome { return Value::of_location(c[0].location()); }},

    {"Hours", Type::Float, {Type::Duration}, fractional_units<3600>},
    {"Minutes", Type::Float, {Type::Duration}, fractional_units<60>},
    {"Seconds", Type::Float, {Type::Duration}, fractional_units<1>},
    {"Milliseconds", Type::Int64, {Type::Duration}, whole_units<1'000'000>},
    {"Microseconds", Type::Int64, {Type::Duration}, whole_units<1000>},
    {"Nanoseconds", Type::Int64, {Type::Duration}, whole_units<1>},
    {"Round", Type::Duration, {Type::Duration, Type::Duration},
     [](const Call& c) {
       return duration_result(rounded_duration(c[0].integer(), c[1].integer()));
     }},
    {"Truncate", Type::Duration, {Type::Duration, Type::Duration}, truncated_duration},
    {"Abs", Type::Duration, {Type::Duration}, absolute_duration},

    {"String", Type::String, {Type::Time}, as_string},
    {"String", Type::String, {Type::Duration}, as_string},
    {"String", Type::String, {Type::Month}, as_string},
    {"String", Type::String, {Type::Weekday}, as_string},
    {"String", Type::String, {Type::Location}, as_string},
});
// clang-format on

}  // namespace

std::span<const Function> time_functions() { return kTimeFunctions; }

}  // namespace muster::alerting::gotemplate
