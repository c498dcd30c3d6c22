// What may other threads see of an agent?
//
// One immutable copy, published by the control thread after every batch that changed something.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alerting_config.h"
#include "alerting/matchers.h"
#include "api/command_kinds.h"
#include "base/model/brakes.h"
#include "base/model/cluster_state.h"
#include "base/model/config_items.h"
#include "base/model/gossip.h"
#include "base/model/raft_types.h"
#include "base/time.h"
#include "discovery/service_list.h"
#include "failover/autoscale/autoscaler.h"
#include "failover/traffic/traffic_summary.h"
#include "health/checks/check_runner.h"
#include "health/membership/member_history.h"
#include "health/membership/swim_types.h"

namespace muster::agent {

struct MemberView {
  NodeName name;
  gossip::MemberState state = gossip::MemberState::Alive;
  std::uint64_t incarnation = 0;
  Address gossip;
  gossip::Meta meta;
  Instant since{};   // of the state
  NodeName accuser;  // of a suspect or failed member
};
using MemberViews = std::map<NodeName, MemberView>;

struct ServerView {  // one master, as far as it is known here
  NodeName name;
  Address rpc;
  bool voter = false;
  bool leads = false;
  // What only the coordinator knows of the others; 0 and kNever where it does not.
  raft::Index match = 0;    // stored there for certain
  raft::Index applied = 0;  // by its own last word
  Instant last_contact = kNever;
  bool disk_failing = false;
  std::uint64_t snapshot_sent = 0;   // bytes of the snapshot that it is given now
  std::uint64_t snapshot_bytes = 0;  // 0: it is given none
};

struct RotationView {     // a change of what the cluster proves itself with
  std::string_view what;  // "authority" or "gossip key"
  std::string_view phase;
  std::vector<NodeName> waits_for;
  std::map<NodeName, std::string> why;  // of those who said what keeps them
};

struct Leaderless {    // a master that knows no leader
  WallTime since{};    // to a second
  Duration watched{};  // for so long it ran and knew none
  bool operator==(const Leaderless&) const = default;
};

// By workload that is not as wanted: what has to happen first, for people.
using Waits = CowMap<std::string, std::string>;

struct RuleWarnings {  // about rules of the alerting configuration that no node can evaluate
  std::vector<std::string> texts{};
  bool pending = false;  // some node has not evaluated the present rules yet
};

struct MasterView {  // only on masters
  raft::Role role = raft::Role::Follower;
  raft::Term term = 0;
  raft::Index commit = 0;
  raft::Index applied = 0;
  std::array<std::uint64_t, kCommandKinds> commands{};  // applied since this agent's start, by kind
  bool has_leader = false;                   // false: reads are stale and writes are refused
  std::optional<WallTime> leaderless_since;  // nothing: it has one
  bool quorum_lost = false;                  // it has had no leader for several election timeouts
  bool is_alone = false;                     // ... and reaches none of the other masters
  bool coordinating = false;
  bool disk_failing = false;
  std::string planner_suspended{};  // why it does not plan when it coordinates; empty: it does
  raft::Index last = 0;             // in this one's log, durable or not
  std::vector<ServerView> servers;
  std::string election;    // why the last election that this master saw began; empty: none yet
  std::size_t agents = 0;  // registered here
  std::vector<RotationView> rotations;                 // under way; only the coordinator knows
  std::shared_ptr<const ClusterState> state;           // never null
  std::shared_ptr<const Waits> waits;                  // null: only the coordinator knows
  std::shared_ptr<const failover::Scalings> scalings;  // likewise
  std::map<NodeName, std::string> unreachable;         // and why; only the coordinator knows
  failover::TrafficSummaries traffic;                  // likewise
  CheckObservations checks;                            // likewise
  RuleWarnings rule_warnings;                          // likewise
  alerting::WholeMatch whole_match{};                  // for silences; any thread
  Zones zones{};                                       // any thread
  std::string external_url{};                          // that its notifications name
  Brakes brakes{};                                     // as this master is set
  // For alerts: the one in force, of the state or of muster.yaml. Never null.
  std::shared_ptr<const alerting::AlertingConfig> alerting_config =
      std::make_shared<const alerting::AlertingConfig>();
};

struct Probed {  // what the last probes of a copy found
  Duration took{};
  bool failed = false;
  WallTime certificate_ends{};  // 0: none was shown
};
[[nodiscard]] inline Probed worse_of(const Probed& a, const Probed& b) {
  const auto [first, last] = std::minmax(a.certificate_ends, b.certificate_ends);
  return {std::max(a.took, b.took), a.failed || b.failed, first == WallTime{} ? last : first};
}

struct ShownFiles {
  std::map<std::string, Blob> texts{};             // by name, without their secrets
  std::map<std::string, std::string> variables{};  // of the instance, as templates can name them
};

struct InstanceView {  // what this agent runs itself
  InstanceStatus status;
  std::string workload;
  std::string log_path;
  std::uint64_t start_time = 0;  // of status.pid, in ticks since boot
  std::optional<Probed> probed{};
  std::map<std::uint16_t, std::uint16_t> container_ports{};  // by the node's port
  Pins pins{};
  std::shared_ptr<const ShownFiles> files{};  // that this agent has written; null: none
  bool exclusive = false;
};

struct View {
  std::string cluster;
  std::string cluster_id;  // empty: not known yet
  NodeInfo self;
  bool insecure = false;
  bool joined = false;      // it has exchanged tables with another member, or is alone by design
  bool registered = false;  // with the coordinator
  Instant alone_since = kNever;  // it has heard no coordinator; kNever: it is registered
  std::string refusal;           // why a master refused this agent; empty: none did, or it is over
  bool state_failing = false;    // it cannot write what it runs: it starts nothing new
  NodeConditions conditions;     // that this agent has found
  std::string blocked;           // rpc::NodeHealth::blocked
  std::vector<NodeName> unreached_by_udp;
  NodeName coordinator;  // empty: none known
  WallTime now{};
  WallAnchor clock;  // this agent's, for what is told in Instants
  std::int64_t lease_remaining_ms = 0;
  std::optional<WallTime> certificate_ends;  // this node's own; none in a plain cluster
  // How far the coordinator's wall clock is ahead of this one's; nothing: it is not known.
  std::optional<WallTime::duration> clock_offset;
  // Never null, and the same object for as long as nothing in it changes.
  std::shared_ptr<const MemberViews> members = std::make_shared<const MemberViews>();
  std::shared_ptr<const health::MemberEventsByName> history =
      std::make_shared<const health::MemberEventsByName>();
  health::SwimCounters gossip;              // since this agent's start
  std::vector<health::Outsider> outsiders;  // agents of other clusters that talked to this one
  std::uint64_t flaps = 0;                  // likewise
  std::uint64_t member_changes = 0;  // likewise: rises whenever something in `members` changes
  int health_score = 0;              // 0 (well) to health::kHealthScoreMax
  std::map<InstanceId, InstanceView> instances;
  health::LastRuns checks;          // that run here
  health::SavedChecks kept_checks;  // that this node was given
  bool settled = false;             // the coordinator has said what is wanted here
  std::vector<std::string> images;  // that it wants to be pulled ahead
  discovery::ServiceList services;
  std::optional<WallTime> services_stale_since;  // as discovery::Directory's
  discovery::Naming naming;
  std::map<std::string, ComponentFault> components;  // all that are set up, also if they work
  std::uint64_t config_version = 0;                  // of kAgentsSet, in use; 0: none
  AgentsReport config;
  std::shared_ptr<const MasterView> master;  // null on agents that are not masters
};

}  // namespace muster::agent
