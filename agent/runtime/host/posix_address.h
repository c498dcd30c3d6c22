// Tests whether this machine has an IP address, and waits for an address to appear.
//
// A driver (POSIX, netlink). Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"

namespace muster::agent {

// Whether a socket can bind to `ip`. True for text that is not a numeric address, so that the
// listener reports that error.
[[nodiscard]] bool has_address(const std::string& ip);
// This machine's addresses in interface order, except IPv6 link-local addresses. Includes tentative
// addresses, which cannot be bound while the kernel's duplicate address detection runs.
[[nodiscard]] std::vector<std::string> own_addresses();
// The interface that has this address; empty if there is none. May wait for the kernel.
[[nodiscard]] std::string interface_with(const std::string& ip);
// Whether the interface exists, and is down or has no carrier. Never waits.
[[nodiscard]] bool is_link_down(const std::string& interface);
// Blocks until this machine has the address. Returns false after a timeout, or if this agent is
// asked to stop (pending_stop_signal() in agent/runtime/host/posix_held_signals.h).
[[nodiscard]] bool await_address(const std::string& ip, Duration at_most);

}  // namespace muster::agent
