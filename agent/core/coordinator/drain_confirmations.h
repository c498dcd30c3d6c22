// Confirms the drains of instances (base/model/service.h). It asks every node that may send traffic
// to a draining instance, and notifies the instance's agent when no node does any more.
//
// A core; owned by Coordinator for one term. It does not wait for a node that has failed or is cut
// off. It does wait for a node that is merely unregistered, because that node's load balancer keeps
// running.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"

namespace muster::agent {

class DrainConfirmations {
 public:
  // Pre: the references outlive this object.
  DrainConfirmations(const AgentSessions& sessions, CoordinatorEffects& effects)
      : sessions_(sessions), effects_(effects) {}

  // Call when the node's agent registers or its stream closes. The agent must then repeat its
  // requests and answers.
  void forget(const NodeName& node);
  // on_requests() and on_answers() ignore a stream that is not registered.
  void on_requests(StreamId stream, const DrainRequests& requests);
  void on_answers(StreamId stream, const DrainAnswers& answers);

  void step(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const { return is_due_ ? not_before_ : kNever; }

 private:
  struct Pending {
    NodeName node;
    std::uint64_t request = 0;  // the ID that the instance's agent gave the drain
    Drain drain;                // Drain::id is the ID of the question sent to other nodes
  };
  struct Sender {
    bool has_router = false;
    bool has_service_ips = false;
    std::uint64_t asked = 0;     // ID of the latest question sent to the node; 0 if none
    std::uint64_t answered = 0;  // all questions up to this ID are confirmed, except `open`
    std::vector<DrainId> open{};
  };
  void follow_nodes(const ClusterState& state);
  [[nodiscard]] std::vector<const Drain*> unconfirmed_by(const Sender& sender) const;
  void ask(const NodeName& node, Sender& sender, const std::vector<const Drain*>& drains);
  void confirm_all_but(const std::set<std::uint64_t>& unconfirmed);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  CowMap<NodeName, NodeRecord> nodes_;  // the nodes from which `senders_` was derived
  std::map<NodeName, Sender> senders_;
  std::map<std::uint64_t, Pending> pending_;  // by question ID
  // For each node, the question ID by request ID.
  std::map<NodeName, std::map<std::uint64_t, std::uint64_t>> questions_of_;
  std::uint64_t last_question_ = 0;
  bool is_due_ = false;
  Instant not_before_ = Instant::min();
};

}  // namespace muster::agent
