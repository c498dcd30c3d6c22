#include "cli/cli_output.h"

#include <chrono>
#include <cstdio>
#include <ctime>
#include <optional>

#include "cli/posix_terminal.h"
#include "cli/text_escape.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

bool read_by_people() {
  static const bool terminal = stdout_is_terminal();
  return terminal;
}

// Whether `text` starts with the pattern `form`, in which '0' matches any digit.
bool has_form(std::string_view text, std::string_view form) {
  if (text.size() < form.size()) return false;
  for (std::size_t i = 0; i < form.size(); ++i) {
    const bool digit = text[i] >= '0' && text[i] <= '9';
    if (form[i] == '0' ? !digit : text[i] != form[i]) return false;
  }
  return true;
}

constexpr std::string_view kMoment = "0000-00-00T00:00:00";
constexpr std::string_view kClock = "00:00:00.000";

struct Moment {
  std::time_t at = 0;
  std::string fraction;  // ".305" or empty
  std::size_t size = 0;  // length of the parsed text
};
// Parses the UTC timestamp at the start of `text`.
std::optional<Moment> moment_at(std::string_view text) {
  if (!has_form(text, kMoment)) return std::nullopt;
  std::size_t end = kMoment.size();
  if (end < text.size() && text[end] == '.') {
    ++end;
    while (end < text.size() && text[end] >= '0' && text[end] <= '9') ++end;
  }
  if (end >= text.size() || text[end] != 'Z') return std::nullopt;
  const auto number = [&](std::size_t from, std::size_t count) {
    int value = 0;
    for (const char digit : text.substr(from, count)) value = value * 10 + (digit - '0');
    return value;
  };
  std::tm parts{};
  parts.tm_year = number(0, 4) - 1900;
  parts.tm_mon = number(5, 2) - 1;
  parts.tm_mday = number(8, 2);
  parts.tm_hour = number(11, 2);
  parts.tm_min = number(14, 2);
  parts.tm_sec = number(17, 2);
  return Moment{::timegm(&parts), std::string(text.substr(kMoment.size(), end - kMoment.size())),
                end + 1};
}

std::string local_text(std::time_t at, const char* format) {
  std::tm parts{};
  if (::localtime_r(&at, &parts) == nullptr) return "";
  char text[64];
  return {text, std::strftime(text, sizeof text, format, &parts)};
}

// Returns an offset such as "+01:00", or "Z" for UTC.
std::string offset_text(std::time_t at) {
  std::string offset = local_text(at, "%z");  // +0100
  if (offset.size() != 5 || offset == "+0000") return "Z";
  return offset.insert(3, ":");
}

std::string local_moment(const Moment& moment) {
  return local_text(moment.at, "%Y-%m-%dT%H:%M:%S") + moment.fraction + offset_text(moment.at);
}

}  // namespace

std::string shown(std::string_view untrusted) {
  return read_by_people() ? escaped(untrusted) : printable(untrusted);
}

void print_lines(std::string_view untrusted) {
  if (!read_by_people()) {
    std::fwrite(untrusted.data(), 1, untrusted.size(), stdout);
    return;
  }
  const std::string text = escaped(untrusted, Lines::Whole);
  std::fwrite(text.data(), 1, text.size(), stdout);
}

void PieceWriter::print(std::string_view piece) {
  if (!read_by_people()) return print_lines(piece);
  rest_ += piece;
  const std::size_t whole = rest_.size() - unfinished_bytes(rest_);
  print_lines(std::string_view(rest_).substr(0, whole));
  rest_.erase(0, whole);
}

std::string shown_time(std::string_view rfc3339) {
  const auto moment = read_by_people() ? moment_at(rfc3339) : std::nullopt;
  if (!moment || moment->size != rfc3339.size()) return std::string(rfc3339);
  return local_moment(*moment);
}

std::string with_shown_times(std::string text, std::string_view day) {
  const auto about = read_by_people() ? moment_at(day) : std::nullopt;
  if (!about) return text;
  const std::string date(day.substr(0, kMoment.find('T') + 1));
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const bool begins = out.empty() || out.back() == ' ' || out.back() == '(';
    if (const auto moment = begins ? moment_at(rest) : std::nullopt) {
      out += local_moment(*moment);
      rest.remove_prefix(moment->size);
    } else if (begins && has_form(rest, kClock)) {
      const std::string whole = date + std::string(rest.substr(0, kClock.size())) + "Z";
      const auto at = moment_at(whole);
      out += local_text(at->at, "%H:%M:%S") + at->fraction;
      rest.remove_prefix(kClock.size());
    } else {
      out += rest.front();
      rest.remove_prefix(1);
    }
  }
  return out;
}

ShownZone shown_zone(WallTime at) {
  if (!read_by_people()) return {};
  const std::time_t when = std::chrono::system_clock::to_time_t(at);
  std::tm parts{};
  if (::localtime_r(&when, &parts) == nullptr || parts.tm_gmtoff == 0) return {};
  return {std::chrono::seconds(parts.tm_gmtoff), parts.tm_zone};
}

}  // namespace muster::agent
