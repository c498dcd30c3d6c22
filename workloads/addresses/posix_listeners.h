// Is a program still bound to an address that this node has lost?
//
// A driver (/proc/net, getifaddrs). Free functions without state; any thread.
#pragma once

#include <cstdint>

#include "base/ip_address.h"

namespace muster::workloads {

// True also if that cannot be found out.
[[nodiscard]] bool is_own_address(const IpAddress& ip);
// A TCP or UDP socket has exactly this local address.
[[nodiscard]] bool is_bound(const IpAddress& ip, std::uint16_t port);

}  // namespace muster::workloads
