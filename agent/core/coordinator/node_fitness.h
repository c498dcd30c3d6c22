// What does the coordinator know of each node's fitness: conditions, and blocked ports?
//
// A core; owned by Coordinator for one term. Agents report most of it. It adds wrong clocks, and
// agents that are heard on one port and not on another.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/sighting.h"
#include "base/model/unreachable.h"

namespace muster::agent {

class NodeFitness {
 public:
  // Pre: both outlive it.
  NodeFitness(const AgentSessions& sessions, const Sightings& sightings)
      : sessions_(sessions), sightings_(sightings) {}

  // Before `agent` has taken it. `time`: of the cluster; nothing: it is not confirmed. True: the
  // next plan may be another.
  bool on_heartbeat(const AgentSession& agent, const rpc::Heartbeat& beat,
                    std::optional<WallTime> time);
  void on_admitting(const NodeName& node) { changed_.insert(node); }
  void on_batch_failed();
  // `version`: the state version that all masters can read.
  [[nodiscard]] std::vector<CommandBody> take_changes(const ClusterState& state,
                                                      std::uint32_t version, WallTime now);
  // As failover::Circumstances::start_check.
  [[nodiscard]] std::optional<rpc::PreflightResult> start_check(const NodeName& node,
                                                             const WorkloadRecord& record) const;

  // Cheap: it looks again only once a second. Returns what the journal is to say.
  [[nodiscard]] std::vector<Notice> look_for_blocked(const ClusterState& state, WallTime time,
                                                     Instant now);
  [[nodiscard]] const UnreachableNodes& unreachable() const { return unreachable_; }
  [[nodiscard]] std::map<NodeName, std::string> lasting() const;  // of those, with the reason

 private:
  [[nodiscard]] UnreachableNodes find_blocked(const ClusterState& state, WallTime time,
                                              Instant now) const;

  const AgentSessions& sessions_;
  const Sightings& sightings_;
  std::map<NodeName, std::string> wrong_clocks_;  // of every node that was judged; empty: right
  std::set<NodeName> changed_;
  std::uint32_t version_ = 0;  // of the last take_changes()
  UnreachableNodes unreachable_;
  std::set<NodeName> told_;  // of those, to the journal
  Instant next_look_{};
};

}  // namespace muster::agent
