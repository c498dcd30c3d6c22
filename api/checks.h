// The JSON API for checks.
//
// Pure functions, for api/routes.cpp.
#pragma once

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse check_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_check(const ViewRead& read);
// Returns the check and its events of the last week, with the result from each node.
[[nodiscard]] ApiResponse why_check(const ViewRead& read);

}  // namespace muster::agent
