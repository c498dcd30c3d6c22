// Detects dead nodes in a time that does not grow with the cluster, by asking other agents.
//
// A core; owned by Coordinator for one term. When a node's stream breaks, its heartbeat is overdue
// or membership suspects it, this class opens a case: agents in different zones (the witnesses)
// ping the node in several rounds. The node has failed if they get no answer in any round. One sign
// of life closes the case and leaves the decision to membership. The model is the detector of Rapid
// (Suresh and others, USENIX ATC 2018). docs/dev/membership.md has the reasons.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/heartbeat_order.h"

namespace muster::agent {

class Witnesses {
 public:
  // Up to this cluster size, membership uses its shortest suspicion, so no witnesses are asked.
  static constexpr std::size_t kSmallCluster = 10;
  static constexpr std::size_t kAsked = 4;   // witnesses asked in one round
  static constexpr std::size_t kNeeded = 3;  // witnesses that must miss the node in a round

  // Pre: the references outlive this object.
  Witnesses(const CoordinatorOptions& options, NodeName self, const Sightings& sightings,
            AgentSessions& sessions, CoordinatorEffects& effects)
      : options_(options),
        self_(std::move(self)),
        sightings_(sightings),
        sessions_(sessions),
        effects_(effects) {}

  // --- events from registered agents ---
  void on_heartbeat(StreamId stream, const NodeName& node, const rpc::Heartbeat& beat, Instant now);
  void on_report(const NodeName& witness, const rpc::WitnessReport& report, Instant now);
  void on_closed(StreamId stream, const NodeName& node);

  void on_alive(const NodeName& node);  // the node has registered or refuted a suspicion
  void on_suspected(const NodeName& node);

  // Asks the other masters to ping a node that holds a lease and is silent.
  void ask_masters(const ClusterState& state, const NodeName& holder, Instant now);
  struct Detour {
    NodeName holder;
    NodeName master;  // has reached the holder, which is still silent here
  };
  [[nodiscard]] std::optional<Detour> take_detour() { return std::exchange(detour_, std::nullopt); }

  // Silence before `not_before` does not count. Returns true if failed() or missed() has changed.
  [[nodiscard]] bool step(const ClusterState& state, Instant not_before, Instant now);
  [[nodiscard]] Instant deadline() const { return next_run_; }

  // The nodes that were missed in every round, with the evidence.
  [[nodiscard]] const std::map<NodeName, std::string>& failed() const { return failed_; }
  // The nodes that were missed in some round and reached in none, including the failed nodes.
  [[nodiscard]] const std::set<NodeName>& missed() const { return missed_; }

 private:
  struct Case {
    Address gossip;
    Instant opened{};
    int rounds_missed = 0;
    std::uint64_t first_request = 0;
    std::set<NodeName> all_missed_by{};
    Instant due{};  // when more witnesses are asked, or the case starts over
    // The current round:
    std::uint64_t round_request = 0;  // ID of the round's first request
    int asks = 0;
    std::set<NodeName> asked{};
    std::set<NodeName> missed_by{};
  };
  using Cases = std::map<NodeName, Case>;
  using Cursor = HeartbeatOrder::Due::const_reverse_iterator;

  void follow(const ClusterState& state);
  void open(const ClusterState& state, Instant now);
  void close(const NodeName& node);
  void reopen(const NodeName& node);  // starts again from the first round
  void on_missed(const NodeName& node, Case& open, Instant now);
  void run_cases(Instant now);
  void schedule_run(Instant now);
  void ask(const std::vector<Cases::value_type*>& about, Cursor& from, Instant now);
  [[nodiscard]] std::vector<StreamId> choose(Cursor& from) const;
  [[nodiscard]] bool can_witness(const AgentSession& agent) const;

  const CoordinatorOptions& options_;
  NodeName self_;
  const Sightings& sightings_;
  AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  HeartbeatOrder heartbeats_;
  CowMap<NodeName, NodeRecord> nodes_;
  std::map<NodeName, int> to_open_;  // with the number of rounds that already count as missed
  Cases cases_;
  std::map<NodeName, std::uint64_t> holder_requests_;  // of ask_masters(), until a heartbeat
  std::optional<Detour> detour_;
  std::map<NodeName, std::string> failed_;
  std::set<NodeName> missed_;
  std::uint64_t last_request_ = 0;
  Instant last_run_{};
  Instant next_run_ = kNever;
  bool changed_ = false;
};

}  // namespace muster::agent
