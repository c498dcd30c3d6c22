// Do the lists of services follow gossip, and only where they should? Does every copy drain?
//
// Told by World of what happens; it knows nothing of how an agent decides.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "membership_checker.h"
#include "violations.h"

namespace muster::sim {

class ServiceChecker {
 public:
  ServiceChecker(const std::vector<NodeName>& names, Violations& violations)
      : names_(names), violations_(violations), agents_(names.size()) {}

  void started(HostId id) { agents_[id] = {}; }
  void arrived(HostId id, const agent::Event& event, Instant now);  // before it is handled
  void tells(HostId id, const ServiceUpdate& news, Instant now);
  // After every event of an agent.
  void observe(HostId id, const agent::Node& node, Instant now);
  void believes(HostId id, const agent::Node& node, HostId member, const Belief& belief,
                Instant now);
  // Of one that the coordinator has stopped, which has been well since `steady`.
  void terminated(HostId id, const agent::SignalProcess& order, HostId coordinator, Instant steady,
                  Instant now);

 private:
  struct Listed {
    std::string service;
    Instant until;  // as ready; kNever: it still is
  };
  struct Agent {
    Instant heard = Instant::min();   // any gossip
    Instant pinged = Instant::min();  // a datagram
    Instant launched = kNever;        // a process has started
    std::map<HostId, Instant> suspected;
    std::map<InstanceId, Listed> listed;  // by what it has told as the coordinator
    Instant leads_since = kNever;
  };
  void add(HostId id, const char* rule, const std::string& text, Instant now);

  const std::vector<NodeName>& names_;
  Violations& violations_;
  std::vector<Agent> agents_;
};

// Of an agent in a calm cluster with this state: what is wrong with its list; empty: nothing.
[[nodiscard]] std::string list_disagreement(const agent::Node& node, const ClusterState& state);

}  // namespace muster::sim
