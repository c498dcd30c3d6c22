// Decides when a node has failed, is cut off, or is forgotten.
//
// A core; owned by Coordinator. It accepts the verdict of membership or of witnesses, unless the
// node is expected back from a restart, the verdict was reached without a quorum, or the node's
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
  // Pre: the references outlive this object.
  FailureVerdicts(const CoordinatorOptions& options, NodeName self, const Sightings& sightings,
                  const AgentSessions& sessions)
      : options_(options), self_(std::move(self)), sightings_(sightings), sessions_(sessions) {}

  void on_sighting(const NodeName& node, const Sighting& sighting);
  void on_closed(const NodeName& node) { watched_.insert(node); }  // its registered stream closed
  void on_quorum_back(Instant now);
  // Call after this master has heard no other master for a while. The fault may have affected all
  // nodes.
  void on_isolation_over(Instant now) { grace_until_ = now + options_.after_isolation; }
  // Until this time, agents have not had time to reconnect, and their silence does not count as a
  // failure.
  [[nodiscard]] Instant grace_until() const { return grace_until_; }
  void on_lease_lapsed(const NodeName& node, Instant now);  // marks the node as cut off at once
  void begin(Instant now);                                  // starts a term as the coordinator
  void schedule_forgetting(Instant now);  // call when CoordinatorOptions::forget_after changes

  // Returns true if the passing of time may have changed a verdict.
  [[nodiscard]] bool tick(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  // Call with the applied state, before take_verdicts() and take_cut_offs().
  void follow(const ClusterState& state);
  [[nodiscard]] std::vector<CommandBody> take_verdicts(const ClusterState& state,
                                                       const Witnesses& witnesses, Instant now);
  [[nodiscard]] std::vector<CommandBody> take_cut_offs(const ClusterState& state, Instant now);
  // The nodes that have been dead for long enough to be forgotten.
  [[nodiscard]] std::vector<NodeName> forgettable(const ClusterState& state, WallTime wall) const;

  // True if membership sees live workers, but no worker has been heard for `silence`. Workers that
  // are marked as cut off count only with `also_cut_off`.
  [[nodiscard]] bool is_cut_from_workers(const ClusterState& state, Duration silence,
                                         bool also_cut_off, Instant now) const;

  // The next four are inputs for the planner.
  [[nodiscard]] const std::set<NodeName>& suspected() const { return suspects_; }
  [[nodiscard]] std::set<NodeName> unheard() const;  // live nodes without a registered agent
  [[nodiscard]] std::set<NodeName> silent(Instant now) const;  // nodes with overdue heartbeats
  // The number of nodes that each batch examines.
  [[nodiscard]] std::size_t watched() const { return watched_.size(); }

 private:
  struct Unheard {
    Instant due{};              // when the node is marked as cut off
    bool lease_lapsed = false;  // if set, a burst of registrations does not postpone `due`
  };
  [[nodiscard]] bool is_settled(const ClusterState& state, const NodeName& node) const;
  // Returns why the node has failed; nothing if it has not, or if the failure does not count yet.
  [[nodiscard]] std::optional<std::string> why_failed(const NodeRecord& record,
                                                      const Witnesses& witnesses, Instant now);
  // Pre: membership reports that the node has left.
  [[nodiscard]] bool has_left(const NodeRecord& record, Instant now);
  [[nodiscard]] bool waits_for_others(const std::vector<NodeFailed>& failures,
                                      const Witnesses& witnesses, Instant now);
  // True if no member sees the node, but its agent has announced a restart that is not overdue yet.
  [[nodiscard]] bool is_expected(const NodeRecord& record, Instant now);
  // These two return true while the node's failure verdict must wait.
  [[nodiscard]] bool is_doubted(const NodeName& node, Instant now);
  [[nodiscard]] bool is_contradicted(const NodeName& node, Instant now);
  // Returns true, and schedules a wake-up, if `until` is in the future.
  [[nodiscard]] bool waits_until(Instant until, Instant now);
  [[nodiscard]] bool has_stream(const NodeName& node) const {
    return sessions_.stream_of(node) != 0;
  }

  const CoordinatorOptions& options_;
  NodeName self_;
  const Sightings& sightings_;
  const AgentSessions& sessions_;
  Instant began_{};
  CowMap<NodeName, NodeRecord> nodes_;  // as of the last follow()
  std::set<NodeName> watched_;          // nodes that may need a verdict
  std::set<NodeName> suspects_;         // nodes that membership suspects
  Instant failures_since_ = kNever;     // since when failures have been pending without a break
  std::set<NodeName> doubted_;          // not seen alive since quorum_back_
  Instant quorum_back_{};
  Instant grace_until_{};
  // Since when a node is registered although membership considers it failed.
  std::map<NodeName, Instant> contradicted_;
  std::map<NodeName, std::string> suspected_;  // suspicions not proposed yet, with evidence
  std::map<NodeName, Unheard> unheard_;        // nodes without a registered agent
  // Restarting nodes that no member sees, with the time by which each must be back.
  std::map<NodeName, Instant> expected_;
  Instant unseen_check_ = kNever;
  Instant forget_check_ = kNever;
  Instant cut_off_check_ = kNever;
  Instant expected_check_ = kNever;
};

}  // namespace muster::agent
