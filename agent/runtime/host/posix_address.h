// Does this machine have an address, or when does it get it?
//
// A driver (POSIX, netlink). Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"

namespace muster::agent {

// Whether one can listen there. True of what is no numeric address: who listens says so.
[[nodiscard]] bool has_address(const std::string& ip);
// Those that it has, in the order of its interfaces, but link-local ones of IPv6. Among them are
// tentative ones, where one cannot listen: the kernel still looks whether another host has them.
[[nodiscard]] std::vector<std::string> own_addresses();
// Blocks until it has this one. False: it did not get it in time, or this agent is to end
// (held_end() of agent/runtime/host/posix_held_signals.h).
[[nodiscard]] bool await_address(const std::string& ip, Duration at_most);

}  // namespace muster::agent
