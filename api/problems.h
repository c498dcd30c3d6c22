// Handles GET /v1/problems, which lists the cluster's problems (alerting/problems/problem.h) as
// this agent sees them.
//
// Pure. It reads the whole state, so it must not run on the control thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/alerts.h"
#include "api/request.h"

namespace muster::agent {

inline constexpr std::string_view kProblemsPath = "/v1/problems";

// True if this agent has had no coordinator for longer than an election takes.
[[nodiscard]] bool is_isolated(const View& view);

// Also works on a worker, where it lists what the agent knows about its own node.
[[nodiscard]] ApiResponse problem_list(const ViewRead& read);
// Builds the body for problem_list(). `alerts` is alerts_now(), or empty on a worker. `subject` is
// a filter such as "workload/web", or empty for all problems.
[[nodiscard]] nlohmann::json problems_json(const View& view, const std::vector<ShownAlert>& alerts,
                                           std::string_view subject = {});

struct PagingProblem {
  std::string_view kind;  // as in the list
  std::string subject;    // the name of its incident, which stays when the cause changes
  std::string severity;
};
// The problems that a person is notified of by default: their delays are over, and they are not
// muted. `alerts` is as above.
[[nodiscard]] std::vector<PagingProblem> paging_problems(const View& view,
                                                         const std::vector<ShownAlert>& alerts);

}  // namespace muster::agent
