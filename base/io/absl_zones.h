// How far ahead of UTC is a place?
//
// Driver (Abseil's time zones, which read /usr/share/zoneinfo); any thread.
#pragma once

#include <string>

#include "base/error.h"
#include "base/time_zone.h"

namespace muster {

// Of a name of the IANA database, such as Europe/Berlin. NotFound: this machine has none such.
[[nodiscard]] Result<Zone> load_zone(const std::string& name);
// RFC 3339, or "2030-01-31 02:00" in this machine's zone. Fails with InvalidArgument.
[[nodiscard]] Result<WallTime> parse_moment(const std::string& text);

}  // namespace muster
