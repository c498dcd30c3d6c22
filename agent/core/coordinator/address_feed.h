// Tells all agents which node has each floating IP, so that they end connections to a former
// holder.
//
// A core; owned by AgentUpdates for one term.
#pragma once

#include <map>
#include <set>
#include <string>

#include "agent/core/coordinator/agent_sessions.h"

namespace muster::agent {

class AddressFeed {
 public:
  // Pre: the references outlive it.
  AddressFeed(const AgentSessions& sessions, CoordinatorEffects& effects)
      : sessions_(sessions), effects_(effects) {}

  void on_registered(StreamId stream) { ungreeted_.insert(stream); }
  void push(const ClusterState& state, Instant now);

 private:
  struct Holder {
    NodeName node;
    Instant since{};
  };
  [[nodiscard]] rpc::AddressHolders take_moves(const ClusterState& state, Instant now);
  void send(StreamId stream, const rpc::AddressHolders& frame);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  CowMap<InstanceId, Placement> seen_;
  std::map<std::string, Holder> holders_;  // by IP
  std::set<StreamId> ungreeted_;
};

}  // namespace muster::agent
