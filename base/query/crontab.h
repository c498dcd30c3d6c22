// Parses a crontab(5) schedule and computes when it is next due.
//
// Pure. The five fields are read as in Debian's cron, and daylight saving time is handled as in
// cron(8). A time in the skipped hour is due right after that hour. A time in the repeated hour is
// due once. A schedule with * as its minute or hour follows elapsed time instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "base/time_zone.h"

namespace muster {

inline constexpr std::size_t kScheduleBytesMax = 512;

struct Crontab {  // each field is a bit set, with one bit per value
  std::uint64_t minutes = 0;
  std::uint64_t hours = 0;
  std::uint64_t days = 0;      // the first day is bit 1
  std::uint64_t months = 0;    // January is bit 1
  std::uint64_t weekdays = 0;  // Sunday is 0
  bool either_day = false;     // neither day field starts with *, so matching one of them is enough
  bool has_wildcard_time = false;
};

// Fails with InvalidArgument and a message for the author, also if the schedule is never due.
[[nodiscard]] Result<Crontab> parse_crontab(std::string_view text);

// The first due time after `after`. An empty `zone` means UTC. Pre: `line` comes from
// parse_crontab().
[[nodiscard]] WallTime next_time(const Crontab& line, const Zone& zone, WallTime after);

}  // namespace muster
