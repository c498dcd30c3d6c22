#include "agent/core/coordinator/rule_warnings.h"

namespace muster::agent {
namespace {

// The node that came furthest with a rule knows the cause: another may just lack the metric.
int progress_of(std::string_view why) {
  if (why.empty()) return 0;
  if (why == alerting::kNodeNotSelected) return 1;
  return why.starts_with("no node has ") ? 2 : why.starts_with("no sample of ") ? 3 : 4;
}

}  // namespace

RuleWarnings find_idle_rules(const AgentSessions& sessions,
                             const std::vector<alerting::NodeRule>& rules) {
  RuleWarnings found;
  if (rules.empty()) return found;
  std::size_t nodes = 0;
  std::vector<std::pair<std::size_t, std::string_view>> idle(rules.size());  // on how many, and why
  for (const auto& [stream, agent] : sessions.all()) {
    if (agent.rules_sent == 0) continue;
    if (agent.info.state_version < kChecksSince) return {};  // it does not say
    if (agent.idle_rules.rules != agent.rules_sent) return {.pending = true};
    ++nodes;
    for (const rpc::IdleRule& one : agent.idle_rules.items) {
      if (one.index >= idle.size()) continue;
      auto& [count, why] = idle[one.index];
      ++count;
      if (progress_of(one.why) > progress_of(why)) why = one.why;
    }
  }
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const auto& [count, why] = idle[i];
    if (nodes != 0 && count >= nodes)
      found.texts.push_back(alerting::cannot_fire_text(rules[i], why));
  }
  return found;
}

}  // namespace muster::agent
