// Composes the alert rules that the coordinator sends to each agent.
//
// A core; owned by AgentSessions. Rules select nodes by labels, and an agent does not know the
// labels that `muster node label` has set. So a node that has such labels gets them with the rules.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"

namespace muster::agent {

class AlertRuleFeed {
 public:
  // Returns true if the rules have changed.
  [[nodiscard]] bool set_rules(const std::string& text) {
    return std::exchange(rules_.text, text) != text;
  }
  // Returns the nodes that need the rules again, because their labels have changed.
  [[nodiscard]] std::vector<NodeName> follow_labels(const ClusterState& state);
  // Returns nothing if this agent runs no rules.
  [[nodiscard]] std::optional<rpc::AlertRules> rules_for(const NodeInfo& agent) const;

 private:
  rpc::AlertRules rules_;
  CowMap<NodeName, NodeRecord> nodes_;  // as of the last follow_labels()
};

}  // namespace muster::agent
