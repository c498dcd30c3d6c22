// Tracks the health of each node for the coordinator: its conditions and its blocked ports.
//
// A core; owned by Coordinator for one term. Agents report most of the data. This class also
// detects wrong clocks, and agents that are reachable on one port but not on another.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/sighting.h"
#include "base/serving/unreachable.h"

namespace muster::agent {

class NodeFitness {
 public:
  // Pre: both references outlive this object.
  NodeFitness(const AgentSessions& sessions, const Sightings& sightings)
      : sessions_(sessions), sightings_(sightings) {}

  // Call before `beat` is stored in `agent`. `time` is the cluster time, or nothing if that is not
  // confirmed. Returns true if the next plan may differ.
  bool on_heartbeat(const AgentSession& agent, const rpc::Heartbeat& beat,
                    std::optional<WallTime> time);
  void on_admitting(const NodeName& node) { changed_.insert(node); }
  void on_batch_failed();
  [[nodiscard]] std::vector<CommandBody> take_changes(const ClusterState& state, WallTime now);
  // The result of the node's preflight for the workload's current revision; nothing if there is
  // none yet.
  [[nodiscard]] std::optional<rpc::PreflightResult> preflight_result(
      const NodeName& node, const WorkloadRecord& record) const;

  // Finds the unreachable nodes, at most once a second, so it is cheap to call. Returns the
  // messages for the log.
  [[nodiscard]] std::vector<Notice> update_unreachable(const ClusterState& state, WallTime time,
                                                       Instant now);
  [[nodiscard]] const UnreachableNodes& unreachable() const { return unreachable_; }
  // The nodes that have been unreachable for long enough to be logged, with the reason.
  [[nodiscard]] std::map<NodeName, std::string> lasting() const;

 private:
  [[nodiscard]] UnreachableNodes find_blocked(const ClusterState& state, WallTime time,
                                              Instant now) const;

  const AgentSessions& sessions_;
  const Sightings& sightings_;
  // Has every node whose clock was compared. The text is empty if the clock is right.
  std::map<NodeName, std::string> wrong_clocks_;
  std::set<NodeName> changed_;
  UnreachableNodes unreachable_;
  std::set<NodeName> logged_;  // unreachable nodes that have been logged
  Instant next_scan_{};
};

}  // namespace muster::agent
