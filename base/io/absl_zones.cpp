#include "base/io/absl_zones.h"

#include <algorithm>

#include <absl/time/time.h>

#include "base/problem.h"

namespace muster {

Result<Zone> load_zone(const std::string& name) {
  constexpr std::size_t kBytesMax = 64;
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '/' ||
           c == '_' || c == '+' || c == '-';
  };
  // Accept only IANA names. Abseil would also accept a path, and "localtime", which can be a
  // different zone on each master.
  const bool is_name = !name.empty() && name.size() <= kBytesMax && name[0] >= 'A' &&
                       name[0] <= 'Z' && std::all_of(name.begin(), name.end(), fits);
  absl::TimeZone zone;
  if (!is_name || !absl::LoadTimeZone(name, &zone)) {
    return fail(Code::NotFound,
                "no time zone is called " + in_quotes(name) +
                    ": write one such as Europe/Berlin or UTC; the package tzdata has them");
  }
  return Zone([zone](WallTime at) {
    return std::chrono::seconds(
        zone.At(absl::FromUnixMillis(at.time_since_epoch().count())).offset);
  });
}

Result<WallTime> parse_moment(const std::string& text) {
  for (const char* format : {"%Y-%m-%d%ET%H:%M:%E*S%Ez", "%Y-%m-%d%ET%H:%M%Ez", "%Y-%m-%d%ET%H:%M",
                             "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, absl::LocalTimeZone(), &time, nullptr))
      return WallTime(std::chrono::milliseconds(absl::ToUnixMillis(time)));
  }
  return fail(Code::InvalidArgument,
              "expected a time such as \"2030-01-31 02:00\" or 2030-01-31T02:00:00Z");
}

}  // namespace muster
