// Moves this process into its own systemd scope unit.
//
// A driver (sd-bus; systemd.scope(5)). Blocks for at most three seconds.
#pragma once

#include <string>

#include "base/error.h"
#include "base/time.h"

namespace muster::workloads {

// Moves this process into a new transient scope in system-muster.slice, whose control groups are
// delegated to it. At shutdown systemd stops the scope after muster.service, with `grace` between
// SIGTERM and SIGKILL. After a Timeout the process may still be moved, without its children.
[[nodiscard]] Status enter_scope(const std::string& name, const std::string& description,
                                 Duration grace);

}  // namespace muster::workloads
