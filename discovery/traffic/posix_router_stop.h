// Stops a load balancer permanently, after its open requests have finished.
//
// A driver (HAProxy, /proc/net). It blocks its thread.
#pragma once

#include "discovery/options.h"
#include "discovery/traffic/posix_haproxy.h"
#include "discovery/traffic/routing.h"

namespace muster::discovery {

// HAProxy refuses new connections at once. Open requests get the stopGracePeriod of their service
// in `list`.
void stop_after_requests(PosixHaproxy& haproxy, const RouterOptions& options,
                         const ServiceList& list);
// The longest time that stop_after_requests() may wait.
[[nodiscard]] Duration longest_stop_grace(const ServiceList& list);

}  // namespace muster::discovery
