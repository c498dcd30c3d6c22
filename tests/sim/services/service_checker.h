// Checks that service lists follow gossip exactly when they should, and that every instance drains
// before it is stopped.
//
// World reports what happens to this checker, which does not depend on how an agent decides.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/node/node.h"
#include "tests/sim/membership/membership_checker.h"
#include "tests/sim/world/violations.h"

namespace muster::sim {

class ServiceChecker {
 public:
  ServiceChecker(const std::vector<NodeName>& names, Violations& violations)
      : names_(names), violations_(violations), agents_(names.size()) {}

  void started(HostId id) { agents_[id] = {}; }
  // call before the event is handled
  void arrived(HostId id, const agent::Event& event, Instant now);
  void on_update_sent(HostId id, const ServiceUpdate& update, Instant now);
  // Call after every event of an agent.
  void observe(HostId id, const agent::Node& node, Instant now);
  void on_belief(HostId id, const agent::Node& node, HostId member, const Belief& belief,
                 Instant now);
  // Call when an agent signals an instance to stop. The coordinator has been healthy since
  // `steady`.
  void terminated(HostId id, const agent::SignalProcess& order, HostId coordinator, Instant steady,
                  Instant now);

 private:
  struct Listed {
    std::string service;
    Instant until;  // when it stopped being listed as ready; kNever if it still is
  };
  struct Agent {
    Instant heard = Instant::min();   // when any gossip last arrived
    Instant pinged = Instant::min();  // when a datagram last arrived
    Instant launched = kNever;        // when a process last started
    std::map<HostId, Instant> suspected;
    std::map<InstanceId, Listed> listed;  // according to the updates that it sent as coordinator
    Instant leads_since = kNever;
  };
  void add(HostId id, const char* rule, const std::string& text, Instant now);

  const std::vector<NodeName>& names_;
  Violations& violations_;
  std::vector<Agent> agents_;
};

// Describes how an agent's service list differs from `state`, or returns an empty string. Pre: the
// cluster has no faults.
[[nodiscard]] std::string list_disagreement(const agent::Node& node, const ClusterState& state);

}  // namespace muster::sim
