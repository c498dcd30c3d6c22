// How far ahead of UTC is a place?
//
// Driver (Abseil's time zones, which read /usr/share/zoneinfo); any thread.
#pragma once

#include <string>

#include "alerting/time_intervals.h"
#include "base/error.h"

namespace muster::alerting {

// Of a name of the IANA database, such as Europe/Berlin. NotFound: this machine has none such.
[[nodiscard]] Result<Zone> load_zone(const std::string& name);

}  // namespace muster::alerting
