#include "alerting/gotemplate/time_layout.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <span>

#include "alerting/gotemplate/characters.h"
#include "base/text.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::array<std::string_view, 12> kMonthNames{
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<std::string_view, 7> kWeekdayNames{
    "Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"};

enum class ElementKind {
  Literal,
  Year,
  ShortYear,
  Month,
  MonthName,
  Day,
  YearDay,
  WeekdayName,
  Hour,
  Hour12,
  Minute,
  Second,
  Fraction,
  Meridiem,
  ZoneName,
  Offset,
};

// One element of a layout. A number is padded to the length of `text`.
struct Element {
  std::string_view text;
  ElementKind kind;
};

// If one element is a prefix of another, the longer one comes first.
constexpr auto kLayoutElements = std::to_array<Element>({
    {"January", ElementKind::MonthName},
    {"Jan", ElementKind::MonthName},
    {"Monday", ElementKind::WeekdayName},
    {"Mon", ElementKind::WeekdayName},
    {"MST", ElementKind::ZoneName},
    {"01", ElementKind::Month},
    {"02", ElementKind::Day},
    {"03", ElementKind::Hour12},
    {"04", ElementKind::Minute},
    {"05", ElementKind::Second},
    {"06", ElementKind::ShortYear},
    {"002", ElementKind::YearDay},
    {"15", ElementKind::Hour},
    {"1", ElementKind::Month},
    {"2006", ElementKind::Year},
    {"2", ElementKind::Day},
    {"_2", ElementKind::Day},
    {"__2", ElementKind::YearDay},
    {"3", ElementKind::Hour12},
    {"4", ElementKind::Minute},
    {"5", ElementKind::Second},
    {"PM", ElementKind::Meridiem},
    {"pm", ElementKind::Meridiem},
    {"-070000", ElementKind::Offset},
    {"-07:00:00", ElementKind::Offset},
    {"-0700", ElementKind::Offset},
    {"-07:00", ElementKind::Offset},
    {"-07", ElementKind::Offset},
    {"Z070000", ElementKind::Offset},
    {"Z07:00:00", ElementKind::Offset},
    {"Z0700", ElementKind::Offset},
    {"Z07:00", ElementKind::Offset},
    {"Z07", ElementKind::Offset},
});

// Pre: `layout` is not empty.
Element first_element(std::string_view layout) {
  const Element literal{layout.substr(0, 1), ElementKind::Literal};
  if (is_one_of(layout[0], ".,") && is_one_of(char_at(layout, 1), "09")) {
    const std::size_t end = std::min(layout.find_first_not_of(layout[1], 1), layout.size());
    return is_digit(char_at(layout, end)) ? literal
                                          : Element{layout.substr(0, end), ElementKind::Fraction};
  }
  if (!is_one_of(layout[0], "JM012345_Pp-Z") || layout.starts_with("_2006")) return literal;
  for (const Element& element : kLayoutElements) {
    if (!layout.starts_with(element.text)) continue;
    const bool starts_word = (element.text == "Jan" || element.text == "Mon") &&
                             char_at(layout, 3) >= 'a' && char_at(layout, 3) <= 'z';
    return starts_word ? literal : element;
  }
  return literal;
}

std::string padded_number(std::int64_t number, std::string_view pattern) {
  std::string digits = std::to_string(std::abs(number));
  if (digits.size() < pattern.size())
    digits.insert(0, pattern.size() - digits.size(), pattern[0] == '_' ? ' ' : '0');
  return number < 0 ? "-" + digits : digits;
}

std::string offset_text(int offset, std::string_view pattern) {
  if (offset == 0 && pattern[0] == 'Z') return "Z";
  std::string text = offset / 60 < 0 ? "-" : "+";
  pattern.remove_prefix(1);
  const int size = std::abs(offset);
  for (const int part : {size / 3600, size / 60 % 60, size % 60}) {
    if (pattern.empty()) break;
    if (take_prefix(pattern, ":")) text += ':';
    text += padded_number(part, "00");
    pattern.remove_prefix(2);
  }
  return text;
}

std::string fraction_text(std::int64_t nanoseconds, std::string_view pattern) {
  std::string digits = padded_number(nanoseconds, "000000000").substr(0, pattern.size() - 1);
  if (pattern[1] == '9') digits.erase(digits.find_last_not_of('0') + 1);
  return digits.empty() ? digits : pattern[0] + digits;
}

std::string element_text(const Element& element, const CivilTime& civil, const Time& time) {
  const std::string_view pattern = element.text;
  const std::size_t letters = pattern.size() == 3 ? 3 : std::string_view::npos;
  switch (element.kind) {
    case ElementKind::Literal: break;
    case ElementKind::Year: return padded_number(civil.year, pattern);
    case ElementKind::ShortYear: return padded_number(std::max(civil.year, 0) % 100, pattern);
    case ElementKind::Month: return padded_number(civil.month, pattern);
    case ElementKind::MonthName: return std::string(month_name(civil.month).substr(0, letters));
    case ElementKind::Day: return padded_number(civil.day, pattern);
    case ElementKind::YearDay: return padded_number(civil.year_day, pattern);
    case ElementKind::WeekdayName:
      return std::string(weekday_name(civil.weekday).substr(0, letters));
    case ElementKind::Hour: return padded_number(civil.hour, pattern);
    case ElementKind::Hour12: return padded_number((civil.hour + 11) % 12 + 1, pattern);
    case ElementKind::Minute: return padded_number(civil.minute, pattern);
    case ElementKind::Second: return padded_number(civil.second, pattern);
    case ElementKind::Fraction: return fraction_text(time.nanoseconds, pattern);
    case ElementKind::Meridiem:
      return civil.hour >= 12 ? std::string(pattern) : pattern == "PM" ? "AM" : "am";
    case ElementKind::ZoneName:
      if (!civil.zone.abbreviation.empty()) return civil.zone.abbreviation;
      return offset_text(civil.zone.offset_seconds, "-0700");
    case ElementKind::Offset: return offset_text(civil.zone.offset_seconds, pattern);
  }
  return std::string(pattern);
}

// Parses a time, one layout element after another.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_(text) {}

  // `layout` is the rest of the layout after `element`.
  bool read(const Element& element, std::string_view layout) {
    const std::string_view pattern = element.text;
    const bool fixed = pattern[0] == '0';
    if (pattern[0] == '_' && element.kind != ElementKind::Literal) skip_blanks();
    int ignored = 0;
    switch (element.kind) {
      case ElementKind::Literal:
        if (pattern != " ") return take_prefix(rest_, pattern);
        return layout.starts_with(' ') || rest_.empty() || skip_blanks();
      case ElementKind::Year: return read_number(4, true, 9999, year_);
      case ElementKind::ShortYear:
        if (!read_number(2, true, 99, year_)) return false;
        year_ += year_ >= 69 ? 1900 : 2000;
        return true;
      case ElementKind::Month: return read_number(2, fixed, 12, month_);
      case ElementKind::MonthName: return read_name(kMonthNames, pattern, month_);
      case ElementKind::Day: return read_number(2, fixed, 31, day_);
      case ElementKind::YearDay: return read_number(3, fixed, 366, year_day_);
      case ElementKind::WeekdayName: return read_name(kWeekdayNames, pattern, ignored);
      case ElementKind::Hour: return read_number(2, false, 23, hour_);
      case ElementKind::Hour12: return read_number(2, fixed, 12, hour_);
      case ElementKind::Minute: return read_number(2, fixed, 59, minute_);
      case ElementKind::Second:
        if (!read_number(2, fixed, 59, second_)) return false;
        if (layout.empty() || first_element(layout).kind != ElementKind::Fraction) read_fraction();
        return true;
      case ElementKind::Fraction: return read_fraction() == pattern.size() || pattern[1] == '9';
      case ElementKind::Meridiem:
        afternoon_ = take_prefix(rest_, pattern);
        return *afternoon_ || take_prefix(rest_, pattern == "PM" ? "AM" : "am");
      case ElementKind::ZoneName: return read_zone_name();
      case ElementKind::Offset: return read_offset(pattern);
    }
    return false;
  }

  [[nodiscard]] std::optional<ParsedTime> result() const {
    using namespace std::chrono;
    year_month_day date = year(year_) / (month_ < 0 ? 1 : month_) / (day_ < 0 ? 1 : day_);
    if (year_day_ >= 0) {
      const year_month_day counted = sys_days(year(year_) / 1 / 1) + days(year_day_ - 1);
      if (counted.year() != date.year() || (month_ >= 0 && counted.month() != date.month()) ||
          (day_ >= 0 && counted.day() != date.day())) {
        return std::nullopt;
      }
      date = counted;
    }
    if (!rest_.empty() || !date.ok()) return std::nullopt;
    int hour = hour_;
    if (afternoon_ && hour <= 12) hour = hour % 12 + (*afternoon_ ? 12 : 0);
    const sys_seconds at =
        sys_days(date) + hours(hour) + minutes(minute_) + std::chrono::seconds(second_ - offset_);
    ParsedTime parsed{{at.time_since_epoch().count(), nanoseconds_}, std::nullopt};
    if (offset_ != 0 || (!zone_name_.empty() && zone_name_ != "UTC"))
      parsed.zone = fixed_location(offset_, zone_name_);
    return parsed;
  }

 private:
  bool skip_blanks() {
    return !take_while(rest_, [](char c) { return c == ' '; }).empty();
  }

  bool read_number(std::size_t digits, bool all, int most, int& number) {
    std::size_t count = 0;
    for (number = 0; count < digits && is_digit(char_at(rest_, count)); ++count)
      number = number * 10 + (rest_[count] - '0');
    rest_.remove_prefix(count);
    return count >= (all ? digits : 1) && number <= most;
  }

  bool read_name(std::span<const std::string_view> names, std::string_view pattern, int& number) {
    number = 0;
    for (std::string_view name : names) {
      ++number;
      if (pattern.size() == 3) name = name.substr(0, 3);
      if (!starts_with_ignoring_case(rest_, name)) continue;
      rest_.remove_prefix(name.size());
      return true;
    }
    return false;
  }

  // Returns the number of bytes consumed.
  std::size_t read_fraction() {
    if (!is_one_of(char_at(rest_, 0), ".,") || !is_digit(char_at(rest_, 1))) return 0;
    rest_.remove_prefix(1);
    const std::string_view digits = take_while(rest_, is_digit);
    nanoseconds_ = 0;
    for (std::size_t i = 0; i < 9; ++i)
      nanoseconds_ = nanoseconds_ * 10 + (i < digits.size() ? digits[i] - '0' : 0);
    return digits.size() + 1;
  }

  bool read_zone_name() {
    const bool numeric = is_one_of(char_at(rest_, 0), "+-");
    zone_name_ = numeric
                     ? take_while(rest_, [](char c) { return is_digit(c) || is_one_of(c, "+-"); })
                     : take_while(rest_, [](char c) { return c >= 'A' && c <= 'Z'; });
    return zone_name_.size() >= 3 && zone_name_.size() <= 5;
  }

  bool read_offset(std::string_view pattern) {
    if (pattern[0] == 'Z' && take_prefix(rest_, "Z")) return true;
    const int sign = take_prefix(rest_, "-") ? -1 : 1;
    if (sign > 0 && !take_prefix(rest_, "+")) return false;
    pattern.remove_prefix(1);
    offset_ = 0;
    for (int unit = 3600; !pattern.empty(); unit /= 60) {
      int part = 0;
      if (take_prefix(pattern, ":") && !take_prefix(rest_, ":")) return false;
      if (!read_number(2, true, unit == 3600 ? 24 : 60, part)) return false;
      offset_ += sign * part * unit;
      pattern.remove_prefix(2);
    }
    return true;
  }

  std::string_view rest_;
  int year_ = 0;
  int month_ = -1;  // -1: not in the layout
  int day_ = -1;
  int year_day_ = -1;
  int hour_ = 0;
  int minute_ = 0;
  int second_ = 0;
  std::int64_t nanoseconds_ = 0;
  std::optional<bool> afternoon_;
  int offset_ = 0;
  std::string zone_name_;
};

}  // namespace

std::string format_time(const Time& time, std::string_view layout) {
  const CivilTime civil = civil_of(time);
  std::string text;
  while (!layout.empty()) {
    const Element element = first_element(layout);
    layout.remove_prefix(element.text.size());
    text += element_text(element, civil, time);
  }
  return text;
}

std::optional<ParsedTime> parse_time(std::string_view layout, std::string_view text) {
  TimeReader reader(text);
  while (!layout.empty()) {
    const Element element = first_element(layout);
    layout.remove_prefix(element.text.size());
    if (!reader.read(element, layout)) return std::nullopt;
  }
  return reader.result();
}

std::string_view month_name(std::int64_t month) {
  return kMonthNames.at(static_cast<std::size_t>(month - 1));
}

std::string_view weekday_name(std::int64_t weekday) {
  return kWeekdayNames.at(static_cast<std::size_t>(weekday));
}

}  // namespace muster::alerting::gotemplate
