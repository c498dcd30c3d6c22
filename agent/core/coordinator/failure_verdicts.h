// Decides when a node has failed, is cut off, or is forgotten.
//
// A core; owned by Coordinator. The verdict of membership or of witnesses counts, unless the node
// is expected back from a restart, the verdict was reached without a quorum, or the node's
// heartbeats contradict it. Nodes that fail together are declared failed together.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/coordinator_options.h"
#include "agent/core/coordinator/sighting.h"
#include "agent/core/coordinator/witnesses.h"

namespace muster::agent {

class FailureVerdicts {
 public:
  // Pre: the references outlive it.
  FailureVerdicts(const CoordinatorOptions& options, NodeName self, const Sightings& sightings,
                  const AgentSessions& sessions)
      : options_(options), self_(std::move(self)), sightings_(sightings), sessions_(sessions) {}

  void on_sighting(const NodeName& node, const Sighting& sighting);
  void on_closed(const NodeName& node) { watched_.insert(node); }  // its registered stream
  void on_quorum_back(Instant now);
  // This master has heard no other one for a while. The fault may have been everybody's.
  void on_isolation_over(Instant now) { patient_until_ = now + options_.after_isolation; }
  // Until then the agents have not had the time to come back, and no silence counts against them.
  [[nodiscard]] Instant patient_until() const { return patient_until_; }
  void on_lease_lapsed(const NodeName& node, Instant now);  // it is cut off at once
  void begin(Instant now);                                  // a term as the coordinator
  void schedule_forgetting(Instant now);  // CoordinatorOptions::forget_after has changed

  // True: time alone may have changed a verdict.
  [[nodiscard]] bool tick(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  void follow(const ClusterState& state);  // the applied state, before the next two
  [[nodiscard]] std::vector<CommandBody> take_verdicts(const ClusterState& state,
                                                       const Witnesses& witnesses, Instant now);
  [[nodiscard]] std::vector<CommandBody> take_cut_offs(const ClusterState& state, Instant now);
  // The dead nodes whose time is over.
  [[nodiscard]] std::vector<NodeName> forgettable(const ClusterState& state, WallTime wall) const;

  // Membership sees workers alive, and none has been heard for `silence`. Those that are on record
  // as cut off count only with `also_cut_off`.
  [[nodiscard]] bool is_cut_from_workers(const ClusterState& state, Duration silence,
                                         bool also_cut_off, Instant now) const;

  // For the planner.
  [[nodiscard]] const std::set<NodeName>& suspected() const { return suspects_; }
  [[nodiscard]] std::set<NodeName> unheard() const;            // alive, without a registered agent
  [[nodiscard]] std::set<NodeName> silent(Instant now) const;  // their heartbeats are overdue
  [[nodiscard]] std::size_t watched() const { return watched_.size(); }  // each batch reads them

 private:
  struct Unheard {
    Instant due{};              // it is cut off then
    bool lease_lapsed = false;  // even if it may be waiting for its turn to register
  };
  [[nodiscard]] bool is_settled(const ClusterState& state, const NodeName& node) const;
  // Why it has failed; nothing: it has not, or that does not count yet.
  [[nodiscard]] std::optional<std::string> why_failed(const NodeRecord& record,
                                                      const Witnesses& witnesses, Instant now);
  [[nodiscard]] bool has_left(const NodeRecord& record, Instant now);  // Pre: membership says so
  [[nodiscard]] bool waits_for_others(const std::vector<NodeFailed>& failures,
                                      const Witnesses& witnesses, Instant now);
  // Nobody sees it, and its agent has said that it would be back by now or later.
  [[nodiscard]] bool is_expected(const NodeRecord& record, Instant now);
  [[nodiscard]] bool is_doubted(const NodeName& node, Instant now);       // that it has failed
  [[nodiscard]] bool is_contradicted(const NodeName& node, Instant now);  // likewise
  [[nodiscard]] bool waits_until(Instant until, Instant now);  // true: and looks again then
  [[nodiscard]] bool has_stream(const NodeName& node) const {
    return sessions_.stream_of(node) != 0;
  }

  const CoordinatorOptions& options_;
  NodeName self_;
  const Sightings& sightings_;
  const AgentSessions& sessions_;
  Instant began_{};
  CowMap<NodeName, NodeRecord> nodes_;  // as follow() has last seen them
  std::set<NodeName> watched_;          // those of them that may need a verdict
  std::set<NodeName> suspects_;         // of membership
  Instant failures_since_ = kNever;     // some have been due without a break
  std::set<NodeName> doubted_;          // not seen alive since quorum_back_
  Instant quorum_back_{};
  Instant patient_until_{};
  std::map<NodeName, Instant> contradicted_;   // failed to membership and registered, since when
  std::map<NodeName, std::string> suspected_;  // suspicions not proposed yet, with evidence
  std::map<NodeName, Unheard> unheard_;        // nodes without a registered agent
  std::map<NodeName, Instant> expected_;       // nodes that restart and are not seen, until when
  Instant unseen_check_ = kNever;
  Instant forget_check_ = kNever;
  Instant cut_off_check_ = kNever;
  Instant expected_check_ = kNever;
};

}  // namespace muster::agent
