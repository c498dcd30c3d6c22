#include "agent/core/coordinator/rule_warnings.h"

namespace muster::agent {

RuleWarnings find_idle_rules(const AgentSessions& sessions,
                             const std::vector<alerting::NodeRule>& rules) {
  RuleWarnings found;
  if (rules.empty()) return found;
  std::size_t nodes = 0;
  std::vector<std::pair<std::size_t, const rpc::IdleRule*>> idle(
      rules.size());  // For each rule, the number of nodes on which it is idle, and the reason.
  for (const auto& [stream, agent] : sessions.all()) {
    if (agent.rules_sent == 0) continue;
    if (agent.idle_rules.rules != agent.rules_sent) return {.pending = true};
    ++nodes;
    for (const rpc::IdleRule& one : agent.idle_rules.items) {
      if (one.index >= idle.size()) continue;
      auto& [count, why] = idle[one.index];
      ++count;
      // Take the reason from the node that got furthest with the rule. Other nodes may just lack
      // the metric.
      if (why == nullptr || one.stage > why->stage) why = &one;
    }
  }
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const auto& [count, why] = idle[i];
    if (nodes != 0 && count >= nodes)
      found.texts.push_back(alerting::cannot_fire_text(rules[i], why->why));
  }
  return found;
}

}  // namespace muster::agent
