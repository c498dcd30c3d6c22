// Finds the rules of the alerting configuration that no node can evaluate.
//
// Pure. The coordinator calls it with what each agent has reported about its own rules.
#pragma once

#include "agent/core/coordinator/agent_sessions.h"
#include "alerting/node_rule.h"
#include "api/view.h"

namespace muster::agent {

[[nodiscard]] RuleWarnings find_idle_rules(const AgentSessions& sessions,
                                           const std::vector<alerting::NodeRule>& rules);

}  // namespace muster::agent
