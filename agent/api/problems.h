// GET /v1/problems: the list of alerting/problems/problem.h, as this agent sees the cluster.
//
// Pure. It reads the whole state, so it must not run on the control thread.
#pragma once

#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "agent/api/alerts.h"
#include "agent/api/request.h"

namespace muster::agent {

inline constexpr std::string_view kProblemsPath = "/v1/problems";

// This agent has had no coordinator for longer than an election takes.
[[nodiscard]] bool is_isolated(const View& view);

// Also for a view without a master: then it has what the agent knows of its own node.
[[nodiscard]] ApiResponse problem_list(const ViewRead& read);
// The body of that answer. `alerts`: alerts_now(), or none without a master. `subject`: such as
// "workload/web"; empty: all.
[[nodiscard]] nlohmann::json problems_json(const View& view, const std::vector<ShownAlert>& alerts,
                                           std::string_view subject = {});

}  // namespace muster::agent
