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

}  // namespace muster
