// Computes the next step in a rollout of agent settings.
//
// A pure function; configuration/steps.h has the rules.
#pragma once

#include <optional>

#include "agent/core/coordinator/agent_sessions.h"

namespace muster::agent {

[[nodiscard]] std::optional<StepConfig> next_settings_step(
    const ClusterState& state, const AgentSessions& sessions,
    const configuration::ReadLayers& read_layers, const NodeName& coordinator, WallTime wall);

}  // namespace muster::agent
