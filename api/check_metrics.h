// The metrics of checks. Each node exports its own last run, under the metric names of
// blackbox_exporter. The coordinator also exports the state of all checks.
//
// Pure.
#pragma once

#include "api/view.h"
#include "base/sample.h"

namespace muster::agent {

[[nodiscard]] Families check_families(const View& view);

}  // namespace muster::agent
