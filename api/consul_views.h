// The routes of muster's own API that show keys and sessions in Consul's format.
//
// Pure. The Consul API (agent/consul/state_read.h) forwards its reads of the replicated state to
// these routes, so that every agent can serve them.
#pragma once

#include <string_view>

#include "api/request.h"

namespace muster::agent {

inline constexpr std::string_view kConsulKeysPath = "/v1/consul/kv";
inline constexpr std::string_view kConsulSessionsPath = "/v1/consul/sessions";
// The response header with the index at which the result last changed.
inline constexpr std::string_view kConsulIndexHeader = "X-Consul-Index";

[[nodiscard]] ApiResponse consul_key(const ViewRead& read);
[[nodiscard]] ApiResponse consul_key_list(const ViewRead& read);
[[nodiscard]] ApiResponse consul_session_list(const ViewRead& read);

}  // namespace muster::agent
