// The JSON API for jobs and their runs.
//
// Pure. Each function handles a route of api/routes.cpp.
#pragma once

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse job_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_job(const ViewRead& read);  // includes the stored runs
[[nodiscard]] ApiResponse start_job(Request& request);
[[nodiscard]] ApiResponse suspend_job(Request& request);
[[nodiscard]] ApiResponse resume_job(Request& request);

}  // namespace muster::agent
