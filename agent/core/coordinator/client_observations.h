// Collects how instances behave for their clients, and notifies agents which instances must count
// as not ready.
//
// A core; owned by Coordinator for one term. The sources are the counters of load balancers and the
// probes from other nodes (failover/traffic/).
#pragma once

#include <map>
#include <set>
#include <string>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/client_outages.h"
#include "failover/traffic/reach_judge.h"
#include "failover/traffic/traffic_table.h"

namespace muster::agent {

class ClientObservations {
 public:
  // Pre: the references outlive this object.
  ClientObservations(const AgentSessions& sessions, CoordinatorEffects& effects, Instant now)
      : sessions_(sessions), effects_(effects), began_(now) {}

  void on_registered(const NodeName& node, const rpc::Register& registration);
  // on_traffic() and on_reach() ignore a stream that is not registered.
  void on_traffic(const ClusterState& state, StreamId stream, const TrafficReport& report,
                  Instant now);
  void on_reach(const ClusterState& state, StreamId stream, const ReachResults& results,
                Instant now);
  void on_state(const ClusterState& state);

  // Returns true if a canary has failed, or if outages() has changed.
  [[nodiscard]] bool step(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] const failover::TrafficTable& traffic() const { return traffic_; }
  [[nodiscard]] const failover::Unreachables& unreachable() const { return judge_.unreachable(); }
  [[nodiscard]] ClientOutages& outages() { return outages_; }
  // Whether the load balancers show that the workload's clients are served, or would show it if
  // they were not.
  [[nodiscard]] bool serves_clients(const WorkloadSpec& spec, Instant now) const;
  // Computes a measure of MeasureKind::Traffic. `instance` 0 means all instances together.
  [[nodiscard]] Result<double> measure(const std::string& workload, InstanceId instance,
                                       const Measure& measure, Instant now) const;

 private:
  // True once all agents have had time to report to this coordinator.
  [[nodiscard]] bool is_informed(Instant now) const;
  [[nodiscard]] bool has_balancer() const;
  void send(const NodeName& node, rpc::Frame frame);
  void follow_reach(const ClusterState& state, Instant now);
  [[nodiscard]] std::map<InstanceId, Exclusion> wanted_exclusions(const ClusterState& state,
                                                                  Instant now) const;
  void send_exclusions(const ClusterState& state, Instant now);

  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  Instant began_;
  failover::TrafficTable traffic_;
  failover::ReachTargets targets_;
  failover::ReachJudge judge_{targets_};
  ClientOutages outages_;
  std::map<NodeName, Exclusions> sent_;  // as last sent to each agent; no entry is empty
  std::set<NodeName> balancers_;         // registered nodes with a load balancer
  std::uint64_t index_ = 0;              // log index of the state at the last step
  bool is_due_ = true;
  Instant stepped_at_ = Instant::min();
  Instant traffic_due_{};
};

}  // namespace muster::agent
