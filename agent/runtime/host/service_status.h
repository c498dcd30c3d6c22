// Computes the status that systemd shows for an agent, and decides when the agent has started.
//
// Pure functions of the agent's published View.
#pragma once

#include <string>

#include "api/view.h"

namespace muster::agent {

// One line for `systemctl status`: the role, the coordinator, and the instances on this node.
[[nodiscard]] std::string service_status(const View& view);

// Whether a new agent is past everything that could still abort its start: its name is not in
// conflict, the coordinator has accepted it, and as a master it has applied its whole stored log.
[[nodiscard]] bool has_settled(const View& view);

}  // namespace muster::agent
