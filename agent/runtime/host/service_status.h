// What does systemd show of an agent, and when does it call it started?
//
// Pure functions of what the agent publishes.
#pragma once

#include <string>

#include "agent/api/view.h"

namespace muster::agent {

// For `systemctl status`, in one line: role, coordinator, instances that are placed here.
[[nodiscard]] std::string service_status(const View& view);

// Whether nothing is left to be found out that ends an agent which has just started: its name is
// its own, the coordinator has taken it, and as a master it has applied all that it had stored.
[[nodiscard]] bool has_settled(const View& view);

}  // namespace muster::agent
