// The function types through which cores use time zones.
//
// Plain values; base/io/absl_zones.h provides the real zones.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/error.h"
#include "base/time.h"

namespace muster {

// Returns the zone's offset from UTC at a given moment. Any thread.
using Zone = std::function<std::chrono::seconds(WallTime)>;
// Looks up a zone by a name such as Europe/Berlin. Fails with NotFound if this machine has no such
// zone.
using Zones = std::function<Result<Zone>(const std::string&)>;

}  // namespace muster
