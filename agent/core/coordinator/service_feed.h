// Sends agents the list of services, and the list of nodes to those that serve Consul's API.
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
  // Pre: the references outlive it.
  ServiceFeed(const AgentSessions& sessions, CoordinatorEffects& effects)
      : sessions_(sessions), effects_(effects) {}

  void on_registered(StreamId stream, const rpc::Register& registration);
  void on_closed(StreamId stream);
  void push(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const { return publisher_ ? publisher_->deadline() : kNever; }

 private:
  struct Digests {  // as in rpc::Register
    std::uint64_t services = 0;
    std::uint64_t nodes = 0;
  };
  struct Lists {
    Services services;
    ListedNodes nodes;
  };
  void greet();
  void push_ahead();
  void send(StreamId stream, const std::vector<NodeUpdate>& frames);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  std::optional<discovery::ServicePublisher> publisher_;  // from the first push()
  std::map<StreamId, Digests> ungreeted_;
  std::map<StreamId, bool> greeted_;  // true: it also gets the nodes
  std::map<StreamId, Lists> ahead_;   // what these have, instead of what all others have
};

}  // namespace muster::agent
