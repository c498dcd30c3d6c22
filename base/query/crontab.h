// When is a line of crontab(5) due?
//
// Pure. The five fields as Debian's cron reads them, and its answers to daylight saving time
// (cron(8)): a time in the skipped hour is due right after it, one in the repeated hour once; with
// * as minute or hour a line is due as time passes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "base/time_zone.h"

namespace muster {

inline constexpr std::size_t kScheduleBytesMax = 512;

struct Crontab {  // a bit for each value
  std::uint64_t minutes = 0;
  std::uint64_t hours = 0;
  std::uint64_t days = 0;      // from 1
  std::uint64_t months = 0;    // likewise
  std::uint64_t weekdays = 0;  // Sunday is 0
  bool either_day = false;     // neither field of days begins with *: one of them is enough
  bool as_time_passes = false;
};

// InvalidArgument, in words for who wrote it; also for one that never comes.
[[nodiscard]] Result<Crontab> parse_crontab(std::string_view text);

// The first time later than `after`. `zone`: none is UTC. Pre: `line` was parsed.
[[nodiscard]] WallTime next_time(const Crontab& line, const Zone& zone, WallTime after);

}  // namespace muster
