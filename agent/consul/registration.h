// The Consul API's writes to an agent: services, checks, TTL updates and maintenance.
//
// Pure. Each function handles a route of agent/consul/catalog_routes.cpp. A request that would
// change nothing is answered from this agent's lists of services and nodes, without the masters.
// Any other response waits until the lists show the change, so that the client can read its own
// writes.
#pragma once

#include "agent/consul/routes.h"

namespace muster::agent {

void consul_register_service(const ConsulCallPtr& call);
void consul_deregister_service(const ConsulCallPtr& call);
void consul_register_check(const ConsulCallPtr& call);
void consul_deregister_check(const ConsulCallPtr& call);
void consul_pass_check(const ConsulCallPtr& call);
void consul_warn_check(const ConsulCallPtr& call);
void consul_fail_check(const ConsulCallPtr& call);
void consul_update_check(const ConsulCallPtr& call);
void consul_maintain_service(const ConsulCallPtr& call);
void consul_maintain_node(const ConsulCallPtr& call);

}  // namespace muster::agent
