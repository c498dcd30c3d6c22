// Could this machine send to an address of IPv6?
//
// A driver (POSIX), without state. Any thread. It sends nothing.
#pragma once

#include "base/ip_address.h"

namespace muster {

// It has a route there, and an address of its own to send from. Pre: `to` is of IPv6.
[[nodiscard]] bool has_route_to(const IpAddress& to);

}  // namespace muster
