#include "base/quantity.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <optional>
#include <utility>

#include "base/problem.h"

namespace muster {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;

constexpr double kSecondsMax = 100.0 * 366 * 24 * 3600;
constexpr double kSizeMax = 9007199254740992.0;  // 2^53: up to there doubles hold every integer
constexpr double kCoresMax = 1e6;

// Splits "12.5ms" into 12.5 and "ms". Nothing when it does not begin with a plain number.
std::optional<std::pair<double, std::string_view>> split_number(std::string_view text) {
  const std::size_t length = std::min(text.find_first_not_of("0123456789."), text.size());
  const std::string_view digits = text.substr(0, length);
  double number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number,
                                            std::chars_format::fixed);
  const bool whole = error == std::errc{} && end == digits.data() + digits.size();
  if (!whole || digits.front() == '.' || digits.back() == '.') return std::nullopt;
  return std::pair{number, text.substr(length)};
}

Result<Duration> to_duration(double in_seconds, std::string_view text) {
  if (in_seconds > kSecondsMax) {
    return fail(Code::InvalidArgument, in_quotes(text) + " is longer than 100 years");
  }
  return Duration(std::llround(in_seconds * 1e9));
}

bool letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

// Between a number and its unit a blank may stand: "30 s", "1 GiB".
std::string_view after_blank(std::string_view text) {
  return text.size() > 1 && text.front() == ' ' ? text.substr(1) : text;
}

// Bytes in one of it. In capitals K is 1000 and Ki 1024, as in Kubernetes; kb, mb, gb and g are
// Compose's, whose units are all powers of 1024.
std::optional<double> size_unit(std::string_view unit) {
  constexpr std::string_view kPrefixes = "KMGTP";
  constexpr std::array<std::pair<std::string_view, double>, 6> kCompose{
      {{"b", 1},
       {"kb", 1024.0},
       {"mb", 1024.0 * 1024},
       {"gb", 1024.0 * 1024 * 1024},
       {"g", 1024.0 * 1024 * 1024},
       {"tb", 1024.0 * 1024 * 1024 * 1024}}};
  if (unit.empty() || unit == "B") return 1;
  for (const auto& [name, bytes] : kCompose) {
    if (unit == name) return bytes;
  }
  const std::size_t power = kPrefixes.find(unit.front());
  if (power == std::string_view::npos) return std::nullopt;
  unit.remove_prefix(1);
  const bool binary = unit.starts_with('i');
  if (binary) unit.remove_prefix(1);
  if (!unit.empty() && unit != "B") return std::nullopt;
  return std::pow(binary ? 1024.0 : 1000.0, static_cast<double>(power + 1));
}

// Seconds in one of it; nothing: it is no unit. Spelled as systemd.time(7) has them.
std::optional<double> time_unit(std::string_view unit) {
  struct Unit {
    double seconds;
    std::array<std::string_view, 5> names;
  };
  constexpr std::array kUnits{
      Unit{7 * 86'400, {"w", "week", "weeks"}},   Unit{86'400, {"d", "day", "days"}},
      Unit{3600, {"h", "hr", "hour", "hours"}},   Unit{60, {"m", "min", "minute", "minutes"}},
      Unit{1, {"s", "sec", "second", "seconds"}}, Unit{1e-3, {"ms", "msec"}}};
  for (const Unit& one : kUnits) {
    const auto& names = one.names;
    if (!unit.empty() && std::find(names.begin(), names.end(), unit) != names.end()) {
      return one.seconds;
    }
  }
  return std::nullopt;
}

}  // namespace

Result<Duration> parse_duration(std::string_view text) {
  constexpr std::string_view kForm =
      "write a number with its unit, such as 500ms, 10s, 5m, 1h or 7d";
  double sum = 0;
  double smallest = kSecondsMax;
  std::string_view rest = text;
  do {
    const auto parts = split_number(rest);
    const std::string_view behind = parts ? after_blank(parts->second) : std::string_view();
    const auto end = std::find_if_not(behind.begin(), behind.end(), letter);
    const std::string_view name = behind.substr(0, static_cast<std::size_t>(end - behind.begin()));
    const auto unit = time_unit(name);
    if (parts && behind.empty() && smallest == kSecondsMax) {
      return fail(Code::InvalidArgument, in_quotes(text) + " has no unit: write " +
                                             std::string(text) + "s for seconds; or " +
                                             std::string(kForm.substr(6)));
    }
    if (!unit || *unit >= smallest) {
      return fail(Code::InvalidArgument,
                  in_quotes(text) + " is not a duration: " + std::string(kForm));
    }
    sum += parts->first * *unit;
    smallest = *unit;
    rest = after_blank(behind.substr(name.size()));
  } while (!rest.empty());
  return to_duration(sum, text);
}

Result<Duration> parse_seconds(std::string_view text) {
  const auto parts = split_number(text);
  if (parts && parts->second.empty()) return to_duration(parts->first, text);
  return fail(Code::InvalidArgument,
              in_quotes(text) +
                  " is not a number of seconds: write it without a unit, such as 10 or "
                  "0.2");
}

Result<std::uint64_t> parse_size(std::string_view text) {
  const auto parts = split_number(text);
  const auto unit = parts ? size_unit(after_blank(parts->second)) : std::nullopt;
  if (parts && (parts->second == "m" || parts->second == "k")) {
    const std::string number(text.substr(0, text.size() - 1));
    const bool milli = parts->second == "m";
    return fail(Code::InvalidArgument,
                in_quotes(text) + " says " + (milli ? "thousandths of bytes" : "1000 bytes") +
                    " in Kubernetes and " + (milli ? "1024 KiB" : "1024 bytes") +
                    " in Compose: write " + number + (milli ? "MiB" : "KiB") + " or " + number +
                    (milli ? "M" : "K"));
  }
  if (!unit) {
    return fail(Code::InvalidArgument,
                in_quotes(text) +
                    " is not a size: write bytes, or a number with KiB, MiB, GiB, TiB, K, "
                    "M, G or T, such as 256MiB");
  }
  const double bytes = parts->first * *unit;
  if (bytes > kSizeMax)
    return fail(Code::InvalidArgument, in_quotes(text) + " is larger than 8192TiB");
  return static_cast<std::uint64_t>(bytes);
}

Result<std::uint32_t> parse_cpu(std::string_view text) {
  const auto parts = split_number(text);
  if (parts && parts->second == "%") {
    return fail(Code::InvalidArgument,
                in_quotes(text) + " is a percentage: 50% of one core is " + "written 500m");
  }
  if (parts && (parts->second.empty() || parts->second == "m")) {
    const double millis = parts->second.empty() ? parts->first * 1000 : parts->first;
    if (millis > kCoresMax * 1000) {
      return fail(Code::InvalidArgument, in_quotes(text) + " is more than 1000000 cores");
    }
    const double rounded = std::round(millis);
    if (std::abs(millis - rounded) < 1e-4) return static_cast<std::uint32_t>(rounded);
  }
  return fail(Code::InvalidArgument, in_quotes(text) +
                                         " is not a CPU amount: write thousandths of a core such "
                                         "as 500m, or cores with up to three decimals such as 1.5");
}

std::string duration_text(Duration duration) {
  const auto whole = [&](Duration unit) { return duration.count() % unit.count() == 0; };
  const auto in = [&](Duration unit) { return std::to_string(duration / unit); };
  if (duration.count() == 0) return "0s";
  if (whole(hours(1))) return in(hours(1)) + "h";
  if (whole(minutes(1))) return in(minutes(1)) + "m";
  if (whole(std::chrono::seconds(1))) return in(std::chrono::seconds(1)) + "s";
  if (whole(milliseconds(1))) return in(milliseconds(1)) + "ms";
  std::array<char, 32> buffer{};
  const double millis = std::round(static_cast<double>(duration.count()) / 1e3) / 1e3;
  const auto [end, error] = std::to_chars(buffer.data(), buffer.data() + buffer.size(), millis);
  return error == std::errc{} ? std::string(buffer.data(), end) + "ms" : "0ms";
}

std::string size_text(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 5> kUnits{"", "KiB", "MiB", "GiB", "TiB"};
  std::size_t unit = 0;
  while (bytes != 0 && bytes % 1024 == 0 && unit + 1 < kUnits.size()) {
    bytes /= 1024;
    ++unit;
  }
  return std::to_string(bytes) + std::string(kUnits[unit]);
}

std::string utc_text(WallTime at) {
  const auto day = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time(std::chrono::floor<std::chrono::seconds>(at - day));
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02ld:%02ld:%02ldZ",
                static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), static_cast<long>(time.hours().count()),
                static_cast<long>(time.minutes().count()),
                static_cast<long>(time.seconds().count()));
  return text.data();
}

}  // namespace muster
