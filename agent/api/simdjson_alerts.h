// Which alerts does the body of a POST to Alertmanager's API have?
//
// A driver (simdjson); any thread. The body is outside data.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/alert_record.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

// An alert without an end has ends_at 0. InvalidArgument: `body` is no list. `problems` names the
// first alert that is left out, and why.
[[nodiscard]] Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body,
                                                                   WallTime now,
                                                                   std::string& problems);

}  // namespace muster::agent
