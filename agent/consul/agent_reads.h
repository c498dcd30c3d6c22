// The Consul API's reads of this agent's own services, checks and health.
//
// Pure. Each function handles a route of agent/consul/catalog_routes.cpp. A check that runs on this
// node is shown with its latest result, whereas the catalog is updated only when the check's state
// changes.
#pragma once

#include "agent/consul/routes.h"

namespace muster::agent {

void consul_agent_services(const ConsulCallPtr& call);
void consul_agent_service(const ConsulCallPtr& call);
void consul_agent_checks(const ConsulCallPtr& call);
void consul_agent_health_by_id(const ConsulCallPtr& call);
void consul_agent_health_by_name(const ConsulCallPtr& call);

}  // namespace muster::agent
