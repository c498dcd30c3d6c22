// What does the log say of an instance whose status has changed?
//
// Pure.
#pragma once

#include "agent/core/effects.h"

namespace muster::agent {

// A warning when the instance may need somebody: it should run and does not, or it is no longer
// ready, or nobody knows whether it is well.
[[nodiscard]] Notice notice_of(const StatusChanged& changed);

}  // namespace muster::agent
