// Prints untrusted text and timestamps on the command line.
//
// A driver (stdout, the local time zone). On a terminal, control characters are escaped and times
// are local. Output to a pipe or a file is meant for programs, and is not converted.
#pragma once

#include <string>
#include <string_view>

#include "base/time.h"

namespace muster::agent {

// Formats `untrusted` as a table cell or part of a line. The result never contains a line break,
// whether or not stdout is a terminal.
[[nodiscard]] std::string shown(std::string_view untrusted);

// Prints multi-line text on stdout.
void print_lines(std::string_view untrusted);

// Like print_lines(), for text that arrives in pieces. A piece may end inside a UTF-8 character.
class PieceWriter {
 public:
  void print(std::string_view piece);

 private:
  std::string rest_;
};

// On a terminal, converts "2026-11-21T02:18:36.305Z" to local time:
// "2026-11-21T03:18:36.305+01:00". Returns the text unchanged if it is not such a timestamp, or if
// stdout is not a terminal.
[[nodiscard]] std::string shown_time(std::string_view rfc3339);
// Converts all times in a text that muster generated: timestamps as above, and times of day such as
// "at 02:18:36.305", which are assumed to be on the date of `day`.
[[nodiscard]] std::string with_shown_times(std::string text, std::string_view day);
// The local time zone's offset from UTC at a given time, and its name. The zone is UTC if stdout is
// not a terminal.
struct ShownZone {
  std::chrono::seconds ahead{0};
  std::string name = "UTC";
};
[[nodiscard]] ShownZone shown_zone(WallTime at);

}  // namespace muster::agent
