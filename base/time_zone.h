// What is a time zone to a core?
//
// Plain values; base/io/absl_zones.h has the real ones.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/error.h"
#include "base/time.h"

namespace muster {

// How far the clocks of a place are ahead of UTC at a moment. Any thread.
using Zone = std::function<std::chrono::seconds(WallTime)>;
// The zone of a name such as Europe/Berlin. NotFound: this machine has none such.
using Zones = std::function<Result<Zone>(const std::string&)>;

}  // namespace muster
