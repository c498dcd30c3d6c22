// Stops the workloads of an agent that is asked to leave before it has finished starting.
//
// A driver (Asio, files). Blocks. Runs instead of a Runtime, and opens no port.
#pragma once

#include "agent/config/config.h"
#include "base/error.h"

namespace muster::agent {

// Stops the instances that an earlier agent left running: SIGTERM, each instance's grace period,
// then SIGKILL. No lease is renewed here, so a leased instance gets at most the rest of its lease.
// Returns when all have exited, or when the rest hang in the kernel. Fails as prepare_workloads()
// does.
[[nodiscard]] Status end_left_behind(const Config& config);

}  // namespace muster::agent
