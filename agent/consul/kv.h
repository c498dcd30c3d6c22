// The Consul API's /v1/kv, backed by muster's own key-value store.
//
// Pure functions.
#pragma once

#include "agent/consul/routes.h"

namespace muster::agent {

void consul_get_keys(const ConsulCallPtr& call);
void consul_put_key(const ConsulCallPtr& call);
void consul_delete_keys(const ConsulCallPtr& call);

}  // namespace muster::agent
