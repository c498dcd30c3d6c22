// Tests whether a regular expression, such as that of a silence, matches a whole string.
//
// Driver (RE2, which has the syntax of Prometheus and Alertmanager). Matching takes linear time in
// the length of the string.
#pragma once

#include "alerting/matchers.h"

namespace muster::alerting {

// The returned function caches compiled patterns, and is thread-safe.
[[nodiscard]] WholeMatch make_whole_match();

}  // namespace muster::alerting
