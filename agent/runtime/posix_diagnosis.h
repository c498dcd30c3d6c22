// Collects what `muster doctor` needs to know from one node.
//
// A driver (sockets, files). Any thread. Blocks for at most two seconds, unless the disk hangs. It
// reports facts, and cli/doctor_findings.h evaluates them. It connects only to members, to
// ready instances and, on masters, to alert receivers.
#pragma once

#include <vector>

#include "agent/config/config.h"
#include "api/response.h"
#include "api/view.h"
#include "base/setting.h"

namespace muster::agent {

// `settings` are the current settings. `started` is when this agent started.
[[nodiscard]] ApiResponse diagnose(const Config& config, const std::vector<Setting>& settings,
                                   const View& view, WallTime started);

}  // namespace muster::agent
