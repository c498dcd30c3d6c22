// What is answered about jobs and their runs?
//
// Pure; each answers a route of agent/api/routes.cpp.
#pragma once

#include "agent/api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse job_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_job(const ViewRead& read);  // with the runs that are kept
[[nodiscard]] ApiResponse start_job(Request& request);
[[nodiscard]] ApiResponse suspend_job(Request& request);
[[nodiscard]] ApiResponse resume_job(Request& request);

}  // namespace muster::agent
