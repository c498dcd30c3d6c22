// Which sessions are valid, and what ends them besides their TTL.
//
// Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

[[nodiscard]] bool is_session_id(std::string_view text);  // a UUID in lower case

// The check fails, or it was registered as critical and has no result yet.
[[nodiscard]] bool ends_sessions(const CheckRecord& check);

// Whatever the state is. Fails with InvalidArgument.
[[nodiscard]] Status check_session_spec(const SessionSpec& spec);

// Why such a session cannot exist in this state; empty: it can. A session that has a TTL and does
// not watch its node outlives the node, because its client may count on the TTL.
// `forgives_failure`: that its node has failed is no reason.
[[nodiscard]] std::string why_session_invalid(const ClusterState& state, const SessionSpec& spec,
                                              bool forgives_failure = false);

}  // namespace muster::failover
