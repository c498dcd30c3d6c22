// The "what if" API, which predicts the effect of a failure or a change without applying it.
//
// Pure. The receiving agent validates the request and forwards it to the coordinator as a read of
// kPlanPath. There, agent/runtime/asio_plans.h computes the response off the control thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "api/request.h"
#include "failover/what_if.h"

namespace muster::agent {

inline constexpr std::string_view kPlanPath = "/v1/plan";
// The query of a read that plans workloads is kPlanOfFile followed by the unencoded file. The
// parameter kPlanOfPrune may come first.
inline constexpr std::string_view kPlanOfPrune = "prune=";
inline constexpr std::string_view kPlanOfFile = "apply=";
// a query is limited to 64 KiB
inline constexpr std::size_t kPlanFileBytesMax = std::size_t{60} << 10;

[[nodiscard]] ApiResponse plan_event(Request& request);      // GET
[[nodiscard]] ApiResponse plan_workloads(Request& request);  // POST

// Fails with InvalidArgument unless the query has exactly one of node_fails, zone_fails, drain,
// node and rebalance, or if the deadline is invalid.
[[nodiscard]] Result<failover::WhatIfScenario> parse_plan_query(const Query& query);
// Runs failover::what_if() on this master's state, which is slow. The voters and the planning
// context in `premises` are filled in from the view. Pre: view.master.
[[nodiscard]] ApiResponse forecast_response(const View& view,
                                            const failover::WhatIfScenario& supposed,
                                            failover::ForecastOptions premises);

}  // namespace muster::agent
