// Detects whether a program is still bound to an address that this node has lost.
//
// A driver (/proc/net, getifaddrs). Free functions without state; any thread.
#pragma once

#include <cstdint>

#include "base/ip_address.h"

namespace muster::workloads {

// Also true if the node's addresses cannot be listed.
[[nodiscard]] bool is_own_address(const IpAddress& ip);
// True if a TCP or UDP socket is bound to exactly this local address and port.
[[nodiscard]] bool is_bound(const IpAddress& ip, std::uint16_t port);

}  // namespace muster::workloads
