// Loads time zones and parses local times.
//
// Driver (Abseil's time zones, which read /usr/share/zoneinfo); any thread.
#pragma once

#include <string>

#include "base/error.h"
#include "base/time_zone.h"

namespace muster {

// Loads a zone by its IANA name, such as Europe/Berlin. Fails with NotFound if this machine has no
// such zone.
[[nodiscard]] Result<Zone> load_zone(const std::string& name);
// Parses RFC 3339, or "2030-01-31 02:00" in this machine's zone. Fails with InvalidArgument.
[[nodiscard]] Result<WallTime> parse_moment(const std::string& text);

}  // namespace muster
