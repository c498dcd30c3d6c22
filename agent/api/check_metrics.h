// The metrics of checks: on each node the last run of its own, under the names that
// blackbox_exporter has, and on the coordinator the state of all.
//
// Pure.
#pragma once

#include "agent/api/view.h"
#include "base/sample.h"

namespace muster::agent {

[[nodiscard]] Families check_families(const View& view);

}  // namespace muster::agent
