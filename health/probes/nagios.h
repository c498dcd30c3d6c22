// Reads the result of a Nagios plugin, by the Monitoring Plugins Development Guidelines.
//
// Pure. The output is outside data.
#pragma once

#include <cstddef>
#include <string_view>

#include "health/probes/probe_result.h"

namespace muster::health {

inline constexpr std::size_t kPerformanceValuesMax = 64;

// Exit 0 passes, 1 is a warning, 3 is unknown, and any other fails, as for Consul. The first line
// up to `|` is the message. Performance data is converted to seconds, bytes and ratios; a value
// that cannot be read, or whose label was there before, is left out.
[[nodiscard]] ProbeResult read_plugin_result(int exit_code, std::string_view output);

}  // namespace muster::health
