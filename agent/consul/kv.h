// The Consul API's /v1/kv, backed by muster's own key-value store.
//
// Pure functions.
#pragma once

#include <string_view>

#include "agent/consul/routes.h"
#include "agent/api/request.h"

namespace muster::agent {

// Routes of muster's own API that respond in Consul's format.
inline constexpr std::string_view kConsulKeysPath = "/v1/consul/kv";
[[nodiscard]] ApiResponse consul_key(const ViewRead& read);
[[nodiscard]] ApiResponse consul_key_list(const ViewRead& read);

// Routes of the Consul port.
void consul_get_keys(const ConsulCallPtr& call);
void consul_put_key(const ConsulCallPtr& call);
void consul_delete_keys(const ConsulCallPtr& call);

}  // namespace muster::agent
