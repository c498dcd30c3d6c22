// Confirms the drains of instances (base/model/service.h): asks every node that may send them
// traffic, and tells their agents when none does any more.
//
// A core; owned by Coordinator for one term. A node that has failed or is cut off is not waited
// for. One that is only not registered is, because its load balancer runs on.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"

namespace muster::agent {

class DrainConfirmations {
 public:
  // Pre: the references outlive it.
  DrainConfirmations(const AgentSessions& sessions, CoordinatorEffects& effects)
      : sessions_(sessions), effects_(effects) {}

  // The agent has registered, or its stream has ended: it has to ask and answer again.
  void forget(const NodeName& node);
  // These two ignore a stream that is not registered.
  void on_requests(StreamId stream, const DrainRequests& requests);
  void on_answers(StreamId stream, const DrainAnswers& answers);

  void step(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const { return is_due_ ? not_before_ : kNever; }

 private:
  struct Pending {
    NodeName node;
    std::uint64_t request = 0;  // the id that its agent has given it
    Drain drain;                // with the id of its question
  };
  struct Sender {
    bool has_router = false;
    bool has_service_ips = false;
    std::uint64_t asked = 0;     // the latest question that it has; 0: it has none
    std::uint64_t answered = 0;  // it has confirmed all up to this one, except `open`
    std::vector<DrainId> open{};
  };
  void follow_nodes(const ClusterState& state);
  [[nodiscard]] std::vector<const Drain*> unconfirmed_by(const Sender& sender) const;
  void ask(const NodeName& node, Sender& sender, const std::vector<const Drain*>& drains);
  void confirm_all_but(const std::set<std::uint64_t>& unconfirmed);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  CowMap<NodeName, NodeRecord> nodes_;  // of which `senders_` is
  std::map<NodeName, Sender> senders_;
  std::map<std::uint64_t, Pending> pending_;  // by the id of the question
  std::map<NodeName, std::map<std::uint64_t, std::uint64_t>> questions_of_;  // by request
  std::uint64_t last_question_ = 0;
  bool is_due_ = false;
  Instant not_before_ = Instant::min();
};

}  // namespace muster::agent
