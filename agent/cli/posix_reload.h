// How is an agent of this machine told to read its configuration anew, and what does it answer?
//
// A driver (signals, files). Blocks.
#pragma once

#include <string>

#include "agent/runtime/host/posix_reload_words.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

// Sends SIGHUP to the agent whose data is in `data_dir` and waits for what came of that very
// reload. Unavailable: no agent runs there that would answer, or it ended meanwhile. Timeout: it
// said nothing for so long. PermissionDenied: it is another user's.
[[nodiscard]] Result<ReloadWord> ask_for_reload(const std::string& data_dir, Duration patience);

}  // namespace muster::agent
