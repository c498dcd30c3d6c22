#include "alerting/gotemplate/absl_zone_rules.h"

#include <absl/time/time.h>

#include "base/io/absl_zones.h"

namespace muster::alerting::gotemplate {

Result<ZoneRules> load_zone_rules(const std::string& name) {
  absl::TimeZone zone;
  if (name == "Local") {
    zone = absl::LocalTimeZone();
  } else if (const auto known = load_zone(name); !known) {  // load_zone() also refuses file paths
    return tl::unexpected(known.error());
  } else {
    absl::LoadTimeZone(name, &zone);
  }
  return ZoneRules([zone](std::int64_t unix_seconds) {
    const auto state = zone.At(absl::FromUnixSeconds(unix_seconds));
    return ZoneState{state.offset, state.zone_abbr, state.is_dst};
  });
}

}  // namespace muster::alerting::gotemplate
