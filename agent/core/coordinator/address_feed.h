// Notifies all agents which node holds each floating IP, so that they close their connections to a
// former holder.
//
// A core; owned by AgentUpdates for one term.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "agent/core/coordinator/agent_sessions.h"

namespace muster::agent {

class AddressFeed {
 public:
  // Pre: the references outlive this object. `own` is the coordinator's floating IP, if any.
  AddressFeed(rpc::AddressHolder own, const AgentSessions& sessions, CoordinatorEffects& effects)
      : own_(std::move(own)), sessions_(sessions), effects_(effects) {}

  void on_registered(StreamId stream) { new_streams_.insert(stream); }
  void push(const ClusterState& state, Instant now);

 private:
  struct Holder {
    NodeName node;
    Instant since{};
    bool has_moved = false;
  };
  [[nodiscard]] rpc::AddressHolders take_moves(const ClusterState& state, Instant now);
  void send(StreamId stream, const rpc::AddressHolders& frame);

  rpc::AddressHolder own_;
  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  CowMap<InstanceId, Placement> seen_;
  std::map<std::string, Holder> holders_;  // by IP
  std::set<StreamId> new_streams_;
};

}  // namespace muster::agent
