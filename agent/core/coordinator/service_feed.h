// Sends the list of services to all agents, and the list of nodes to agents that serve Consul's
// API.
//
// A core; owned by AgentUpdates for one term.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "discovery/service_publisher.h"

namespace muster::agent {

class ServiceFeed {
 public:
  // Pre: the references outlive this object.
  ServiceFeed(const AgentSessions& sessions, CoordinatorEffects& effects)
      : sessions_(sessions), effects_(effects) {}

  void on_registered(StreamId stream, const rpc::Register& registration);
  void on_closed(StreamId stream);
  void push(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const { return publisher_ ? publisher_->deadline() : kNever; }

 private:
  struct Digests {  // digests of the agent's lists, from rpc::Register
    std::uint64_t services = 0;
    std::uint64_t nodes = 0;
  };
  struct Lists {
    Services services;
    ListedNodes nodes;
  };
  void send_initial_lists();
  void push_ahead();
  void send(StreamId stream, const std::vector<NodeUpdate>& frames);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  std::optional<discovery::ServicePublisher> publisher_;  // created by the first push()
  std::map<StreamId, Digests> new_streams_;
  std::map<StreamId, bool> subscribers_;  // true if the agent also gets the list of nodes
  // The lists of the agents that have received changes ahead of the others.
  std::map<StreamId, Lists> ahead_;
};

}  // namespace muster::agent
