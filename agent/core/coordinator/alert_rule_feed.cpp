#include "agent/core/coordinator/alert_rule_feed.h"

#include "alerting/alerting_config.h"

namespace muster::agent {

std::vector<NodeName> AlertRuleFeed::follow_labels(const ClusterState& state) {
  std::vector<NodeName> relabelled;
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    if (is == nullptr) return;
    const bool had = was != nullptr && !was->second.marks.labels.empty();
    const bool has = !is->second.marks.labels.empty();
    if (had != has || (has && was->second.info.labels != is->second.info.labels))
      relabelled.push_back(is->first);
  });
  nodes_ = state.nodes;
  return relabelled;
}

std::optional<rpc::AlertRules> AlertRuleFeed::rules_for(const NodeInfo& agent) const {
  if (agent.history_keep <= Duration{0}) return std::nullopt;
  rpc::AlertRules rules = rules_;
  const auto node = nodes_.find(agent.name);
  if (node != nodes_.end() && !node->second.marks.labels.empty())
    rules.text = alerting::with_node_labels(rules.text, node->second.info.labels);
  return rules;
}

}  // namespace muster::agent
