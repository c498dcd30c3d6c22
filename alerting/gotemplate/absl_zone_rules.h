// Loads the offsets and abbreviations of a time zone, for templates.
//
// Driver (Abseil's time zones); any thread.
#pragma once

#include <string>

#include "alerting/gotemplate/environment.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// `name` is a name in the IANA database, or "Local". NotFound: this machine does not have the zone.
[[nodiscard]] Result<ZoneRules> load_zone_rules(const std::string& name);

}  // namespace muster::alerting::gotemplate
