// Signals the agent on this machine to reload its configuration, and reads the result.
#pragma once

#include <string>

#include "agent/runtime/host/posix_reload_results.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

// Sends SIGHUP to the agent that uses `data_dir`, and waits for the result of that reload. Fails
// with Unavailable if no agent that can reload runs there or if the agent exits meanwhile, with
// Timeout if there is no result within `timeout`, and with PermissionDenied if the agent belongs to
// another user.
[[nodiscard]] Result<ReloadResult> ask_for_reload(const std::string& data_dir, Duration timeout);

}  // namespace muster::agent
