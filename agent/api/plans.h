// How is "what if" asked, and how is it answered?
//
// Pure. The agent that is asked checks the question and passes it on to the coordinator as a read
// of kPlanPath, which agent/runtime/asio_plans.h answers there, off the control thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "agent/api/request.h"
#include "failover/what_if.h"

namespace muster::agent {

inline constexpr std::string_view kPlanPath = "/v1/plan";
// The query of such a read that is about workloads: this, and then their file as it is. The
// parameter kPlanOfPrune may come before.
inline constexpr std::string_view kPlanOfPrune = "prune=";
inline constexpr std::string_view kPlanOfFile = "apply=";
inline constexpr std::size_t kPlanFileBytesMax = std::size_t{60} << 10;  // a query has 64 KiB

[[nodiscard]] ApiResponse plan_event(Request& request);      // GET
[[nodiscard]] ApiResponse plan_workloads(Request& request);  // POST

// InvalidArgument: not exactly one of node_fails, zone_fails, drain, node and rebalance, or a
// deadline that is none.
[[nodiscard]] Result<failover::Supposition> supposition_of(const Query& query);
// What failover::what_if() says of this master's state. Of `premises` the view fills in who votes
// and the circumstances. It takes long. Pre: view.master.
[[nodiscard]] ApiResponse forecast_response(const View& view, const failover::Supposition& supposed,
                                            failover::Premises premises);

}  // namespace muster::agent
