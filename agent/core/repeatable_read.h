// Decides whether a forwarded read may be sent a second time.
//
// A pure function.
#pragma once

#include "api/alerts.h"
#include "api/routes.h"
#include "base/model/rpc.h"

namespace muster::agent {

// `muster exec` and test notifications are also forwarded as reads, but they have side effects.
[[nodiscard]] inline bool is_repeatable(const rpc::Read& read) {
  return !is_exec(read.path) && read.path != kTestPath;
}

}  // namespace muster::agent
