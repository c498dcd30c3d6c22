// What travels on a stream between two agents? (port 7947, one Frame after another)
//
// Plain values; base/wire/protobuf_codec.h frames them. A stream begins with one Hello from the
// side that opened it and one HelloReply; a peer that does not keep to this is cut off.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/config_items.h"
#include "base/model/raft_types.h"
#include "base/model/readings.h"
#include "base/variant.h"

namespace muster::rpc {

inline constexpr std::uint32_t kProtocolMin = 1;
inline constexpr std::uint32_t kProtocolMax = 1;
inline constexpr std::size_t kFrameBytesMax = std::size_t{64} << 20;

inline constexpr Duration kHeartbeatInterval = std::chrono::milliseconds(400);
// What heartbeats and their answers say in milliseconds counts up to 10 s.
[[nodiscard]] constexpr Duration slack_of(std::uint32_t ms) {
  return std::chrono::milliseconds(std::min<std::uint32_t>(ms, 10'000));
}
[[nodiscard]] constexpr std::uint32_t slack_ms_of(Duration slack) {
  return static_cast<std::uint32_t>(slack / std::chrono::milliseconds(1));
}

enum class Purpose { Agent, Master };

struct MasterAddress {
  NodeName name;
  Address rpc;
  bool operator==(const MasterAddress&) const = default;
};
inline constexpr std::size_t kMastersMax = 64;

struct Hello {
  std::uint32_t protocol_min = kProtocolMin;
  std::uint32_t protocol_max = kProtocolMax;
  std::string cluster;
  NodeName from;
  // Digest of the configured list of masters; 0: the masters were changed since, or this agent has
  // no such list.
  std::uint64_t masters = 0;
  Purpose purpose = Purpose::Agent;
  std::string cluster_id;  // as far as the sender knows; empty: no word of any cluster yet
  std::string boot;        // of the sender's process
  MasterId master_id = 0;  // of a master: that of its log; 0: a founder's
  bool operator==(const Hello&) const = default;
};
// Sent at once, and again whenever the answer changes while the stream is open.
struct HelloReply {
  bool refused = false;  // `why` is final: the peer must not come back as it is
  std::string why;
  NodeName coordinator;  // empty: none known now
  Address coordinator_rpc;
  std::uint64_t term = 0;
  bool here = false;       // the answering node is the coordinator and ready
  std::string cluster_id;  // empty: the cluster was not formed yet, as far as is known here
  // To a master: its log once held something, by the answering node's state. If it is empty now,
  // it was lost.
  bool remembered = false;
  std::vector<MasterAddress> masters;  // as known here; empty: as configured
  bool blank =
      false;  // to a master: the answering one has no word of any cluster in its log either
  // The newest commands that the answering one reads: others would make it cut the stream.
  std::uint32_t state_version = kStateVersion;
  bool operator==(const HelloReply&) const = default;
};
// When an agent last had a sign of life of a node. Outages without a quorum are dated by it.
struct LastSeen {
  NodeName node;
  std::uint64_t ago_ms = 0;
  InstanceId instance = 0;  // not 0: this instance of the agent's own node stopped serving then
  bool operator==(const LastSeen&) const = default;
};
inline constexpr std::size_t kLastSeenMax = 256;
// What a restored cluster needs to adopt an instance of which it has no record.
struct RunningInstance {
  InstanceId instance = 0;
  std::string workload;
  std::uint64_t spec_digest = 0;  // digest_of() its spec, as it was assigned
  std::uint16_t port = 0;         // this and the following: as in Placement
  NamedPorts ports{};
  std::optional<std::uint32_t> index{};
  Duration lease{0};
  bool exclusive = false;
  bool operator==(const RunningInstance&) const = default;
};
struct Register {
  NodeInfo info;
  std::vector<InstanceStatus> instances;  // everything that runs there
  MasterId master_id = 0;                 // of one that is a master, or may become one
  std::uint64_t services = 0;  // discovery::digest_of() the list that it has; 0: it has none
  std::vector<HeldConfigItem> config_items{};
  AgentsReport config{};
  // discovery::digest_of() the nodes that it has; 0: it wants no NodeUpdate. Since 0.10.
  std::uint64_t nodes = 0;
  // The nodes that fell silent most recently, and its own node before this agent started.
  std::vector<LastSeen> last_seen{};
  bool serves_https = false;               // it needs the certificates of routes; since 0.11
  std::vector<RunningInstance> running{};  // since 0.12
  bool operator==(const Register&) const = default;
};
// A copy wants its workload's lease, or to keep it. One that an agent's next heartbeat does not
// name has given it back.
struct LeaseRequest {
  InstanceId instance = 0;  // 0: the coordinator, for its own address
  bool held = false;        // it has it when this is sent
  // These two: since 0.10.
  std::uint64_t paused_token = 0;  // it is paused, and has had the lease with this fencing token
  bool promised = false;           // it may have promised the active instance not to take over
  bool operator==(const LeaseRequest&) const = default;
};
struct LeaseAnswer {
  InstanceId instance = 0;
  std::string refusal;  // for people; empty: it is granted, counted from HeartbeatAck::sent_at_ns
  bool taken = false;   // another copy has it
  std::uint64_t token =
      0;  // of a grant: the copy's fencing token, which Assignments may bring later
  std::uint32_t extension_ms = 0;  // of a grant to an agent that restarts: it lasts so much longer
  // Of a grant: an earlier holder may still have the floating IP. Since 0.11.
  bool unproven = false;
  bool operator==(const LeaseAnswer&) const = default;
};
// Before a working instance is stopped for a successor, the successor's node prepares its start.
// Coordinator to agents: always all that are wanted of the node.
struct Preflight {
  std::uint64_t revision = 0;
  WorkloadSpec spec;
  Pins pins{};                 // the node is supplied with these for as long as it is asked
  ImageBuilds image_builds{};  // of that revision; since 0.13
  bool operator==(const Preflight&) const = default;
};
struct Preflights {
  std::vector<Preflight> items;
  bool operator==(const Preflights&) const = default;
};
inline constexpr std::size_t kPreflightsMax = 32;  // of one node at once
struct PreflightResult {
  std::string workload;
  std::uint64_t revision = 0;
  std::string failure{};   // for people; empty: nothing speaks against a start
  bool waits = false;      // with `failure`: for a service that has no ready instance now
  bool unit_runs = false;  // its installed unit runs on the node already; since 0.13
  bool operator==(const PreflightResult&) const = default;
};
struct NodeHealth {  // since 0.10
  NodeConditions conditions{};
  std::vector<PreflightResult> checked{};
  std::string blocked{};    // a port or protocol that does not get through, for people
  std::string downloads{};  // as NodeRecord::downloads
  // These two: since 0.11.
  ComponentFaults components{};
  // The agent has just started, so a component that is not listed may still be broken.
  bool is_starting = false;
  bool operator==(const NodeHealth&) const = default;
};
struct Heartbeat {
  std::uint64_t sequence = 0;
  std::int64_t sent_at_ns = 0;  // CLOCK_BOOTTIME of the agent; it counts its lease from here
  std::uint64_t applied = 0;    // of a master: what its state has come to
  bool disk_failing = false;    // of a master: its log cannot be written
  WallTime clock{};             // of the agent's machine
  std::vector<LeaseRequest> leases{};
  NodeHealth health{};
  std::uint32_t slack_ms = 0;  // the next one may come so much later than usual
  bool operator==(const Heartbeat&) const = default;
};
struct HeartbeatAck {
  std::uint64_t sequence = 0;
  std::int64_t sent_at_ns = 0;  // the heartbeat's own
  std::uint64_t epoch = 0;      // the coordinator's term
  std::uint32_t lease_ms = 0;   // granted, counted from sent_at_ns; 0: nothing is granted
  WallTime clock{};             // of the coordinator's machine
  // Only in further answers to a heartbeat that asked, when a quorum has confirmed the coordinator.
  std::vector<LeaseAnswer> leases{};
  // These two are 0 in a small cluster, and for masters and nodes that need leases.
  std::uint32_t slack_ms = 0;      // the agent shall add this to its heartbeat interval
  std::uint32_t reconnect_ms = 0;  // after losing this stream it shall wait for about so long
  bool operator==(const HeartbeatAck&) const = default;
};
struct StatusReport {
  std::vector<InstanceStatus> statuses;  // those that changed
  bool operator==(const StatusReport&) const = default;
};
struct LeasePeer {  // another instance of the workload, which could be made the active one
  InstanceId instance = 0;
  Address gossip;  // of its node
  bool operator==(const LeasePeer&) const = default;
};
inline constexpr std::size_t kLeasePeersMax = 15;  // with more there is no failsafe mode
struct Assignment {
  InstanceId instance = 0;
  std::uint64_t token = 0;
  std::uint64_t revision = 1;
  Wanted wanted = Wanted::Run;
  WorkloadSpec spec;
  // These and `token` may change while a copy lives.
  bool active = false;                 // Placement::active
  bool unmanaged = false;              // WorkloadRecord::unmanaged
  std::vector<std::string> members{};  // of a group: the hosts of the other copies' nodes
  Pins pins{};
  std::uint32_t turn = 0;  // Placement::turn; as an agent stores it: FilesStatus::turn
  // Only as an agent stores it: the digest of the files that its process has seen; 0: not known.
  std::uint64_t files_seen = 0;
  // Only in Assignments, to agents: `spec` has only what differs from the spec of
  // this earlier item (failover/placement/assignment_list.h). 0: `spec` is complete.
  InstanceId spec_of = 0;
  // For failsafe mode; since 0.10.
  std::vector<LeasePeer> peers{};
  std::uint64_t active_token = 0;        // of the workload's active instance; 0: none is
  InstanceId newest_peer = 0;            // InstanceStatus::newest_peer, as the masters have it
  bool released = false;                 // Placement::released
  std::optional<std::uint32_t> index{};  // Placement::index
  std::uint64_t peer_list = 0;           // Promisers::version, if `peers` is that list; since 0.11
  std::string address{};  // only as an agent stores it: that of its node when it was started
  WallTime stopped_serving_at{};  // likewise: if that was without a coordinator, and still holds
  std::uint64_t spec_digest = 0;  // likewise: RunningInstance::spec_digest
  bool owes_release = false;      // likewise: onRelease is owed, and awaited
  // The rest: since 0.13.
  StartPermit permit = StartPermit::NotNeeded;  // Placement::permit
  bool is_release_waived = false;               // Placement::is_release_waived
  ImageBuilds image_builds{};                   // of its revision
  bool owes_demote = false;                     // only as an agent stores it
  std::uint32_t broken_starts = 0;              // likewise: in a row, by its liveness probe
  Fencing fencing{};                            // Placement::fencing
  // Only as an agent stores it: the history of InstanceStatus, until a coordinator has it.
  WallTime first_served_at{};
  std::vector<Outage> gaps{};
  bool was_found_running = false;  // likewise: its unit ran before muster came
  bool operator==(const Assignment&) const = default;
};
struct RemovedAssignment {
  InstanceId instance = 0;
  bool operator==(const RemovedAssignment&) const = default;
};
struct ExclusiveUnit {  // a unit that may run on the node only under its workload's lease
  std::string unit;
  std::string workload;
  WallTime applied_at{};  // a unit that was started earlier is reported, but not stopped
  bool unmanaged = false;
  bool operator==(const ExclusiveUnit&) const = default;
};
struct Assignments {  // the whole list of the node, unless `partial`
  std::uint64_t epoch = 0;
  std::vector<Assignment> items;
  std::vector<std::string> images{};  // only from a coordinator of 0.12: more `prefetches`
  // These two: since 0.10.
  std::vector<Prefetch> prefetches{};  // for instances that may come to the node
  Pins download_secrets{};  // of `items` and `prefetches`; the node is supplied with them
  // To agents, after a whole list on the same stream: `items` has only what is
  // new or has changed. The other lists above are always complete.
  bool partial = false;
  std::vector<RemovedAssignment> removed{};
  // The secrets that routes name, if the node serves HTTPS. Always complete; version 0: there is no
  // such secret. Since 0.11.
  Pins certificates{};
  std::vector<ExclusiveUnit> exclusive_units{};  // always complete; since 0.12
  bool operator==(const Assignments&) const = default;
};
struct Write {  // forwarded to the coordinator, which checks who may do it
  std::uint64_t id = 0;
  Command command;
  std::string authorization{};  // the client's bearer token, a secret; empty: none
  bool operator==(const Write&) const = default;
};
struct WriteReply {
  std::uint64_t id = 0;
  bool ok = false;
  Error error;      // when not ok
  Outcome outcome;  // when ok
  bool operator==(const WriteReply&) const = default;
};
struct Read {  // a read that only masters can answer
  std::uint64_t id = 0;
  std::string path;             // /v1/...
  std::string query;            // without the question mark
  std::string authorization{};  // as in Write
  bool operator==(const Read&) const = default;
};
struct ReadReply {
  std::uint64_t id = 0;
  std::int32_t status = 200;
  std::string body;
  bool operator==(const ReadReply&) const = default;
};
struct Consensus {
  raft::Message message;
  bool operator==(const Consensus&) const = default;
};
enum class MasterChange { Add, Remove, Transfer };  // Transfer: of the leadership, to `master`
struct ChangeMasters {  // forwarded to the coordinator; answered by one WriteReply
  std::uint64_t id = 0;
  MasterChange change = MasterChange::Add;
  NodeName master;            // Transfer: empty lets the coordinator choose
  std::string authorization;  // as in Write
  bool operator==(const ChangeMasters&) const = default;
};

struct ApiToken {  // how an agent knows a client without asking
  std::string id;
  std::string sha256;   // of the secret, in hex
  std::string role;     // the name of a Role
  WallTime expires{};   // WallTime{}: never
  std::string check{};  // TokenRecord::check
  bool operator==(const ApiToken&) const = default;
};
struct GossipSecret {
  std::string id;
  std::string secret;  // base64, as in a keyring file
  bool operator==(const GossipSecret&) const = default;
};
// What every agent has to know of the replicated state, coordinator to agent: always the whole, and
// again when it changes.
struct Facts {
  std::uint64_t revision = 0;  // the index of the state that it was taken from
  std::string cluster_id;
  std::vector<MasterAddress> masters;
  std::string authorities;           // PEM certificates of every CA that is trusted now
  std::vector<std::string> revoked;  // serials of certificates
  std::vector<ApiToken> tokens;
  std::uint64_t keys_revision = 0;        // of gossip_keys
  std::vector<GossipSecret> gossip_keys;  // the first one seals; empty: gossip is not driven
  std::vector<ApiToken> ping_tokens{};    // which are no viewers
  bool operator==(const Facts&) const = default;
};
struct FactsInstalled {  // agent to coordinator: they are durable and in use
  std::uint64_t revision = 0;
  std::uint64_t keys_revision = 0;
  std::string authorities_sha256;  // of Facts::authorities, in hex; those in use, if refused
  std::string serial;              // of the sender's own certificate; empty: a plain cluster
  // What of it is not, and why: a newer authority or certificate that its clock does not bear.
  std::string refused;
  bool operator==(const FactsInstalled&) const = default;
};

// A node that shows its token to a master: passed on by it, and taken from masters alone. Answered
// by one WriteReply, whose text is the JSON that the node gets (identity/join_json.h).
struct Join {
  std::uint64_t id = 0;
  std::string request;  // JSON of POST /v1/join; with a secret
  std::string from;     // the numeric address that it came from
  bool operator==(const Join&) const = default;
};
// The sender's own certificate is to be renewed. Answered by one WriteReply, whose text is PEM.
struct Renew {
  std::uint64_t id = 0;
  std::string request;  // PEM
  std::string host;     // under which others reach the sender
  WallTime clock{};     // of the sender's machine; WallTime{}: an older sender, not checked
  bool operator==(const Renew&) const = default;
};
enum class Rotation { Authority, GossipKey };
struct Rotate {  // begins one; answered by one WriteReply
  std::uint64_t id = 0;
  Rotation rotation = Rotation::Authority;
  std::string authorization;  // as in Write
  bool operator==(const Rotate&) const = default;
};
// A person or a program is to be given a certificate. Answered by one WriteReply, whose text is the
// JSON of POST /v1/users/certificates (identity/user_certificate.h).
struct CertifyUser {
  std::uint64_t id = 0;
  std::string request;  // PEM
  std::string name;     // of the user
  Role role = Role::Viewer;
  std::uint64_t life_ms = 0;
  Actor by{};                 // who asks for it, as far as the sender is believed
  std::string authorization;  // as in Write
  bool operator==(const CertifyUser&) const = default;
};
// Coordinator to agents: after each registration, and when it changes.
struct AlertRules {
  std::string text;  // alerting::AlertingConfig::for_nodes
  bool operator==(const AlertRules&) const = default;
};
// Agent to a coordinator: all that fires there, as soon as that is known after a
// registration; then what changes. Of each alert its texts and its start count.
struct NodeAlerts {
  bool whole = false;
  std::vector<AlertRecord> firing{};
  std::vector<std::string> ended{};  // fingerprints
  bool operator==(const NodeAlerts&) const = default;
};
struct IdleRule {  // a rule of the alerting configuration that has nothing to evaluate on a node
  std::uint32_t index = 0;  // among its `rules`
  std::string why;
  std::uint32_t stage = 0;  // alerting::IdleReason::Stage; 0: the agent is older
  bool operator==(const IdleRule&) const = default;
};
// Agent to a coordinator, if there are rules: after a registration, and when it
// changes.
struct IdleRules {
  std::uint64_t rules = 0;  // fnv1a64() of AlertRules::text; 0: there are none
  std::vector<IdleRule> items{};
  bool operator==(const IdleRules&) const = default;
};
struct Dismissal {  // coordinator to agents: it is removed, and is to leave
  std::string why;
  bool operator==(const Dismissal&) const = default;
};
struct WitnessTarget {
  NodeName node;
  Address gossip;
  bool over_tcp = false;  // as well as by UDP
  bool operator==(const WitnessTarget&) const = default;
};
inline constexpr std::size_t kWitnessTargetsMax = 32;
// Coordinator to agents: ping these nodes once. One WitnessReport answers it;
// at once if there are no targets.
struct WitnessRequest {
  std::uint64_t id = 0;
  std::vector<WitnessTarget> targets{};
  bool operator==(const WitnessRequest&) const = default;
};
struct WitnessReport {  // a target that is in neither list could not be judged
  std::uint64_t id = 0;
  std::vector<NodeName> reached{};  // it has answered, or its host has accepted the connection
  std::vector<NodeName> missed{};
  bool operator==(const WitnessReport&) const = default;
};
struct AddressHolder {
  std::string ip;  // a floating one, without the length of its prefix
  NodeName node;
  Duration held_for{0};    // at least
  bool has_moved = false;  // another node is known to have had it until then
  bool operator==(const AddressHolder&) const = default;
};
// Coordinator to agents: all after a registration, then those that move.
struct AddressHolders {
  std::vector<AddressHolder> items{};
  bool operator==(const AddressHolders&) const = default;
};
// The only master to one worker of 0.12, after a registration and when it changes: what the worker
// needs to send an alert if that master falls silent.
struct MasterWatch {
  std::string config{};  // an alerting configuration, a secret; empty: the worker stops watching
  std::map<std::string, std::string> secrets{};  // the values of those that `config` names
  std::string external_url{};                    // alerting::DeliveryOptions::external_url
  std::string zone{};                            // of the master
  WallTime silenced_until{};                     // the end of the silences that match the alert
  bool in_maintenance = false;                   // the master is cordoned or drained
  bool is_stopping = false;  // its agent is shutting down or restarting in order
  bool operator==(const MasterWatch&) const = default;
};
inline constexpr std::size_t kMasterWatchBytesMax = std::size_t{1} << 20;  // of its `config`
// Parting: agent to coordinator, and back when the masters know.
using Frame =
    Variant<Hello, HelloReply, Register, Heartbeat, HeartbeatAck, StatusReport, Assignments, Write,
            WriteReply, Read, ReadReply, Consensus, ChangeMasters, Facts, FactsInstalled, Join,
            Renew, Rotate, CertifyUser, ShutdownNotice, AlertRules, NodeAlerts, ServiceUpdate,
            ConfigUpdate, AgentsConfig, AgentsReport, SamplesWanted, Readings, Dismissal,
            Preflights, CheckOrders, CheckReports, IdleRules, NodeUpdate, WitnessRequest,
            WitnessReport, AddressHolders, TrafficReport, Exclusions, ReachOrders, ReachSeries,
            ReachResults, DrainRequests, DrainQuestions, DrainAnswers, DrainsDone, MasterWatch>;

}  // namespace muster::rpc

extern template struct muster::VariantOperations<muster::rpc::Frame>;
