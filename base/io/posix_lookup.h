// Looks up the IP addresses of a host with the system's resolver.
//
// A driver (POSIX), without state. Any thread. It blocks for as long as the resolver does.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/ip_address.h"

namespace muster {

// Returns at least one address, in the resolver's order. `ip_version` is 4, 6, or 0 for both. Fails
// with NotFound if the name does not resolve, and with Exhausted if this machine is at fault.
[[nodiscard]] Result<std::vector<IpAddress>> look_up_host(const std::string& host,
                                                          int ip_version = 0);

}  // namespace muster
