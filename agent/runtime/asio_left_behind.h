// What becomes of workloads whose agent is told to leave before it can take part in anything?
//
// A driver (Asio, files). Blocks; instead of a Runtime, without a port.
#pragma once

#include "agent/config/config.h"
#include "base/error.h"

namespace muster::agent {

// Ends what an agent before this one left running: SIGTERM, the grace of each, SIGKILL. Nobody
// renews a lease here, so a copy that has one has what is left of that at most. Returns when all is
// over, or what is left hangs in the kernel. Fails as prepare_workloads() does.
[[nodiscard]] Status end_left_behind(const Config& config);

}  // namespace muster::agent
