// Decides which sessions of the Consul API are valid, and what ends them besides their TTL.
//
// Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

[[nodiscard]] bool is_session_id(std::string_view text);  // a UUID in lower case

// True if the check is failing, or was registered as critical and has no result yet.
[[nodiscard]] bool ends_sessions(const CheckRecord& check);

// The validation that does not depend on the state. Fails with InvalidArgument.
[[nodiscard]] Status check_session_spec(const SessionSpec& spec);

// Returns why such a session cannot exist in this state, or empty if it can. A session that has a
// TTL and does not watch its node outlives the node, because its client may rely on the TTL. With
// `ignores_node_failure`, a failure of the session's node is not a reason.
[[nodiscard]] std::string why_session_invalid(const ClusterState& state, const SessionSpec& spec,
                                              bool ignores_node_failure = false);

}  // namespace muster::failover
