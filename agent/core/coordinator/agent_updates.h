// Sends each agent the data that it lacks: assignments, files, settings, services and requests for
// samples.
//
// A core; owned by Coordinator for one term. An agent gets its whole list of assignments when it is
// admitted, and after that only the changes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/address_feed.h"
#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/service_feed.h"
#include "base/pacer.h"
#include "configuration/config_distributor.h"
#include "failover/assignment_tracker.h"
#include "failover/autoscale/sampling.h"
#include "failover/placement/exclusive_units.h"
#include "failover/placement/prefetch.h"
#include "failover/placement/route_certificates.h"

namespace muster::agent {

class AgentUpdates {
 public:
  // Pre: the references outlive this object.
  AgentUpdates(const CoordinatorOptions& options, const NodeName& self, AgentSessions& sessions,
               const failover::Sampling& sampling, CoordinatorEffects& effects)
      : sessions_(sessions),
        sampling_(sampling),
        effects_(effects),
        distributor_(options.sends_secrets ? &options.vault : nullptr),
        services_(sessions, effects),
        addresses_({options.own_ip, self}, sessions, effects) {}

  void on_registered(StreamId stream, const rpc::Register& registration);
  void on_admitting(StreamId stream);
  void on_heartbeat(StreamId stream);
  void on_readings(StreamId stream);
  void on_closed(StreamId stream);

  // Sends assignments and settings to the agents that are admitted.
  void push_assignments(const ClusterState& state);
  // Continues the work on prefetches (downloads for instances that a node may have to take over)
  // that push_assignments() has left over.
  void push_prefetches(const ClusterState& state, Instant now);
  void push_services(const ClusterState& state, Instant now) {
    services_.push(state, now);
    addresses_.push(state, now);
  }
  void push_config_items(const ClusterState& state, WallTime wall, Instant now);
  void push_samples_wanted();
  // `wanted` is the plan's list of preflights: the workloads to prepare on each node.
  void push_preflights(const ClusterState& state,
                       const std::map<NodeName, std::set<std::string>>& wanted);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Needs {  // what an instance needs besides its assignment
    Pins pins;
    std::set<std::string> download_secrets;
  };
  struct Sent {
    bool assigned = false;              // the agent has its assignments from `assigning_`
    bool truncated = false;             // some assignments did not fit into the frame
    std::map<InstanceId, Needs> needs;  // only instances that need something
    failover::Prefetches prefetches;    // as sent with the assignments
    Pins download_secrets;              // as sent with the assignments
    bool serves_https = false;
    Pins certificates;                                // as sent with the assignments
    std::vector<rpc::ExclusiveUnit> exclusive_units;  // as sent with the assignments
    SamplesWanted samples;
    std::optional<std::pair<std::uint64_t, std::uint64_t>>
        config;  // attempt and version of the AgentsConfig
  };
  // `changed` has the agent's instances that AssignmentTracker::follow() has just returned.
  void push_to(const ClusterState& state, StreamId stream,
               const failover::AssignmentTracker::Instances& changed);
  void push_assignments(const ClusterState& state, StreamId stream, const AgentSession& agent,
                        Sent& sent, failover::AssignmentChanges changes);
  static void note_needs(const failover::AssignmentChanges& changes, Sent& sent);
  void push_config(const ClusterState& state, StreamId stream, const AgentSession& agent,
                   Sent& sent);
  void ask_samples(StreamId stream, const AgentSession& agent, bool anyway = false);
  // The config items that the agent needs for its assignments and for its preflights.
  [[nodiscard]] configuration::ConfigDistributor::Updates items_for(StreamId stream,
                                                                    const ClusterState& state);
  void send_items(StreamId stream, ConfigUpdate update);
  void resend_items(StreamId stream, const ClusterState& state);

  AgentSessions& sessions_;
  const failover::Sampling& sampling_;
  CoordinatorEffects& effects_;
  std::map<StreamId, Sent> sent_;
  failover::AssignmentTracker assigning_;  // follows the state that agents were last sent
  std::set<StreamId> admitting_;           // these agents get everything once they are admitted
  failover::Prefetcher prefetcher_;
  Pacer prefetch_pacer_;
  failover::ExclusiveUnits exclusive_units_;
  Rollout rollout_;                                 // from the state that agents were last sent
  CowMap<std::string, SecretRecord> secrets_;       // from the state that agents were last sent
  std::map<StreamId, rpc::Preflights> preflights_;  // as sent
  configuration::ConfigDistributor distributor_;
  failover::RouteCertificatePins certificates_;
  // Agents that still lack config items, and have sent a heartbeat since they last got some.
  std::set<StreamId> owed_;
  ServiceFeed services_;
  AddressFeed addresses_;
};

}  // namespace muster::agent
