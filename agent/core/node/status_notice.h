// Builds the log message for an instance whose status has changed.
//
// Pure.
#pragma once

#include "agent/core/effects.h"

namespace muster::agent {

// The message is a warning if the instance may need attention: it should run and does not, it is no
// longer ready, or its health is unknown.
[[nodiscard]] Notice notice_of(const StatusChanged& changed);

}  // namespace muster::agent
