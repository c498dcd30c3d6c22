// Parses the result of a Nagios plugin, following the Monitoring Plugins Development Guidelines.
//
// Pure. The output is untrusted.
#pragma once

#include <cstddef>
#include <string_view>

#include "health/probes/probe_result.h"

namespace muster::health {

inline constexpr std::size_t kPerformanceValuesMax = 64;

// Exit code 0 passes, 1 is a warning, 3 is unknown, and any other code fails, as in Consul. The
// first line up to `|` is the message. Performance data is converted to seconds, bytes and ratios.
// A value is skipped if it cannot be parsed or if its label is a duplicate.
[[nodiscard]] ProbeResult read_plugin_result(int exit_code, std::string_view output);

}  // namespace muster::health
