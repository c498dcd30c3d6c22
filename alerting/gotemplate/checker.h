// Finds errors in a parsed template without running it, by following the types through every
// branch.
//
// Pure function. Where a type depends on the data, anything is accepted.
#pragma once

#include "alerting/gotemplate/syntax.h"
#include "alerting/gotemplate/templates.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// Returns the first error, with its position.
[[nodiscard]] Status check_types(const Definition& main, const Definitions& definitions,
                                 Format format, Workspace& work);

}  // namespace muster::alerting::gotemplate
