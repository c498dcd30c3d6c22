// Sends each agent what it does not have yet: assignments, files, settings, services, sampling.
//
// A core; owned by Coordinator for one term. An agent gets its whole list of assignments when it
// is admitted, and after that only the changes.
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
#include "configuration/supplier.h"
#include "failover/assigning.h"
#include "failover/autoscale/sampling.h"
#include "failover/placement/prefetch.h"
#include "failover/placement/route_certificates.h"

namespace muster::agent {

class AgentUpdates {
 public:
  // Pre: the references outlive it.
  AgentUpdates(const CoordinatorOptions& options, const NodeName& self, AgentSessions& sessions,
               const failover::Sampling& sampling, CoordinatorEffects& effects)
      : sessions_(sessions),
        sampling_(sampling),
        effects_(effects),
        supplier_(options.sends_secrets ? &options.vault : nullptr),
        services_(sessions, effects),
        addresses_({options.own_ip, self}, sessions, effects) {}

  void on_registered(StreamId stream, const rpc::Register& registration);
  void on_admitting(StreamId stream);
  void on_heartbeat(StreamId stream);
  void on_readings(StreamId stream);
  void on_closed(StreamId stream);

  void push_assignments(
      const ClusterState& state);  // and settings, to the agents that are admitted
  void push_prefetches(const ClusterState& state, Instant now);  // that one call above left over
  void push_services(const ClusterState& state, Instant now) {
    services_.push(state, now);
    addresses_.push(state, now);
  }
  void push_supplies(const ClusterState& state, WallTime wall, Instant now);
  void push_samples_wanted();
  // `wanted`: as failover::Plan::start_checks.
  void push_start_checks(const ClusterState& state,
                         const std::map<NodeName, std::set<std::string>>& wanted);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Needs {  // of one instance, beside its assignment
    Pins pins;
    std::set<std::string> download_secrets;
  };
  struct Sent {
    bool assigned = false;              // it has its assignments as `assigning_` has them
    bool truncated = false;             // but for some that did not fit into the frame
    std::map<InstanceId, Needs> needs;  // of the few of those that have any
    failover::Prefetches prefetches;    // with them
    Pins download_secrets;              // likewise
    bool serves_https = false;
    Pins certificates;  // likewise
    SamplesWanted samples;
    std::optional<std::pair<std::uint64_t, std::uint64_t>>
        config;  // AgentsConfig: attempt, version
  };
  // `changed`: instances of the agent, as Assigning::follow() has just returned them.
  void push_to(const ClusterState& state, StreamId stream,
               const failover::Assigning::Instances& changed);
  void push_assignments(const ClusterState& state, StreamId stream, const AgentSession& agent,
                        Sent& sent, failover::AssignmentChanges changes);
  static void note_needs(const failover::AssignmentChanges& changes, Sent& sent);
  void push_config(const ClusterState& state, StreamId stream, const AgentSession& agent,
                   Sent& sent);
  void ask_samples(StreamId stream, const AgentSession& agent, bool anyway = false);
  // For its assignments, and for the starts that the agent is asked to prepare.
  [[nodiscard]] configuration::Supplier::Parcel parcel_for(StreamId stream,
                                                           const ClusterState& state);
  void supply(StreamId stream, ConfigUpdate news);
  void supply_again(StreamId stream, const ClusterState& state);

  AgentSessions& sessions_;
  const failover::Sampling& sampling_;
  CoordinatorEffects& effects_;
  std::map<StreamId, Sent> sent_;
  failover::Assigning assigning_;  // of the state that agents were last sent
  std::set<StreamId> admitting_;   // they get everything once they are admitted
  failover::Prefetcher prefetcher_;
  Pacer prefetch_pacer_;
  Rollout rollout_;                                    // of the same state
  CowMap<std::string, SecretRecord> secrets_;          // of the same state
  std::map<StreamId, rpc::Preflights> preflights_;  // as sent
  configuration::Supplier supplier_;
  failover::RouteCertificatePins certificates_;
  std::set<StreamId> owed_;  // supplies, and heard since they got some
  ServiceFeed services_;
  AddressFeed addresses_;
};

}  // namespace muster::agent
