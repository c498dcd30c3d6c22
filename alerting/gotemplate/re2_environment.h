// Creates the Environment for templates, with RE2's regular expressions and the machine's time
// zones.
//
// Driver; any thread. The first use of a time zone reads its file.
#pragma once

#include "alerting/gotemplate/environment.h"
#include "base/time.h"

namespace muster::alerting::gotemplate {

[[nodiscard]] Environment environment_at(WallTime now);

}  // namespace muster::alerting::gotemplate
