// The Consul API's /v1/session.
//
// Pure functions.
#pragma once

#include <string_view>

#include "agent/consul/routes.h"
#include "base/model/key_value.h"

namespace muster::agent {

// Parses the body of /v1/session/create, whose keys are case-insensitive. `node` is this agent's
// node. Fails with InvalidArgument if the JSON is malformed, and with Conflict if a value is
// invalid, for which Consul answers 500.
[[nodiscard]] Result<SessionSpec> parse_consul_session(std::string_view body, const NodeName& node);

void consul_create_session(const ConsulCallPtr& call);
void consul_renew_session(const ConsulCallPtr& call);
void consul_destroy_session(const ConsulCallPtr& call);
void consul_get_session(const ConsulCallPtr& call);
void consul_get_node_sessions(const ConsulCallPtr& call);
void consul_get_sessions(const ConsulCallPtr& call);

}  // namespace muster::agent
