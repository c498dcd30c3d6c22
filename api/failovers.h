// The JSON API for failovers: the steps that followed each node failure.
//
// Pure.
#pragma once

#include "api/request.h"

namespace muster::agent {

// Handles /v1/failovers. `last_heard` is the responding master's own observation, so it is missing
// for failures before that master started.
[[nodiscard]] ApiResponse failover_list(const ViewRead& read);

}  // namespace muster::agent
