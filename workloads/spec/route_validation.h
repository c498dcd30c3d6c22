// Validates the routes and TLS settings that go into the HTTP load balancer's configuration.
//
// Pure. `apply` uses it, and each agent uses it again before HAProxy reads anything.
#pragma once

#include <cstddef>
#include <vector>

#include "base/model/service.h"
#include "base/problem.h"

namespace muster::workloads {

inline constexpr std::size_t kRoutePathBytesMax = 512;
inline constexpr std::size_t kAllowedNetworksMax = 256;
inline constexpr std::size_t kAddedHeaderBytesMax = 4096;  // per route, in each direction
inline constexpr Duration kRouteTimeoutMax = std::chrono::hours(24);

// The paths of the problems are relative, such as ".rewrite". An empty path means the whole value.
[[nodiscard]] std::vector<Problem> route_problems(const HttpRoute& route);
[[nodiscard]] std::vector<Problem> tls_problems(const BackendTls& tls);

}  // namespace muster::workloads
