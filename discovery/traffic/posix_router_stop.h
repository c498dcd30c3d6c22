// Stops a load balancer for good, after its open requests.
//
// A driver (HAProxy, /proc/net). It blocks its thread.
#pragma once

#include "discovery/options.h"
#include "discovery/traffic/posix_haproxy.h"
#include "discovery/traffic/routing.h"

namespace muster::discovery {

// It refuses new connections at once. Open requests get the stopGracePeriod of their service in
// `list`.
void stop_after_requests(PosixHaproxy& haproxy, const RouterOptions& options,
                         const ServiceList& list);
// The longest that this may wait.
[[nodiscard]] Duration longest_stop_grace(const ServiceList& list);

}  // namespace muster::discovery
