// How does the JSON API tell what happened to a node, and why?
//
// Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/request.h"
#include "health/membership/member_history.h"

namespace muster::agent {

// /v1/why/node/NAME: how the member is to this agent, what happened to it, oldest first, and on
// masters the cluster's own events about it; 404 when nobody of that name was ever seen here.
[[nodiscard]] ApiResponse why_node(const ViewRead& read);
// /v1/why/alert/NAME: when the coordinator told of alerts of this name, and what led to each; 404
// when no rule has that name.
[[nodiscard]] ApiResponse why_alert(const ViewRead& read);

// The evidence of one event in plain words, a sentence each; moments as UTC times of the day.
[[nodiscard]] std::vector<std::string> explain(const health::MemberEvent& event,
                                               const WallAnchor& clock);

}  // namespace muster::agent
