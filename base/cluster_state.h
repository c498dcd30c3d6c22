// What do the masters agree on? One plain, ordered, comparable struct.
//
// failover/state/commands.h: apply() is its only writer. Everything in it came through the log, so
// it is the same on every master at the same index. What changes often (heartbeats, metrics) is not
// here.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/access.h"
#include "base/cow_list.h"
#include "base/cow_map.h"
#include "base/ids.h"
#include "base/key_value.h"
#include "base/remembered_requests.h"
#include "base/shared_map.h"
#include "base/time.h"
#include "base/workload.h"

namespace muster {

// The newest format of the state, and of the commands that lead to it, that is read. 1: before
// keys, leases, identity; 2: before users' certificates; 3: before nodes are forgotten, workloads
// restarted, and requests remembered by time; 4: before drivers, limits, hooks and giving up.
inline constexpr std::uint32_t kStateVersion = 5;
// Of every command whose kind is not newer, so that older masters go on beside newer ones.
inline constexpr std::uint32_t kCommandVersion = 2;
// What an agent reads that does not say: the first release.
inline constexpr std::uint32_t kStateVersionUnsaid = 3;

enum class NodeState { Alive, Failed, Left };
[[nodiscard]] std::string_view to_text(NodeState state);  // "alive", "failed", "left"

// An agent says that it is about to go.
struct Parting {
  // It restarts: its workloads run on, and for this long it is waited for. 0: it leaves for good,
  // and other nodes take its workloads over first.
  std::uint32_t return_within_ms = 0;
  [[nodiscard]] bool for_good() const { return return_within_ms == 0; }
  bool operator==(const Parting&) const = default;
};

struct NodeInfo {  // what an agent says of itself when it registers
  NodeName name;
  std::string zone;
  std::map<std::string, std::string> labels;
  Resources capacity;
  Address gossip;
  Address rpc;
  Address http;
  std::string version;
  bool master = false;
  bool takes_workloads = true;
  bool takes_root_workloads = true;                   // those that would run as root there
  std::uint32_t state_version = kStateVersionUnsaid;  // its kStateVersion
  std::string boot;                    // of this agent process: random, new at every start
  std::vector<std::string> drivers{};  // besides "process", which every agent has
  // What of WorkloadSpec::limits its kernel keeps: "cpu", "memory", "pids".
  std::vector<std::string> limits{};
  bool operator==(const NodeInfo&) const = default;
};

struct NodeRecord {
  NodeInfo info;
  NodeState state = NodeState::Alive;
  WallTime since{};  // of the state
  // Membership sees it alive, and its agent has had no stream to the coordinator for a while.
  bool cut_off = false;
  std::optional<Parting> parting{};  // until an agent registers anew
  [[nodiscard]] bool leaves() const { return parting && parting->for_good(); }
  bool operator==(const NodeRecord&) const = default;
};

struct FormerSpec {
  std::uint64_t revision = 0;
  WorkloadSpec spec;
  bool operator==(const FormerSpec&) const = default;
};
inline constexpr std::size_t kFormerSpecsMax = 8;
struct WorkloadRecord {
  WorkloadSpec spec;
  std::uint64_t revision = 1;  // raised by every change of the spec, and by every restart
  WallTime applied_at{};
  // What copies of earlier revisions run, oldest first; since version 4, at most kFormerSpecsMax.
  std::vector<FormerSpec> former{};
  bool operator==(const WorkloadRecord&) const = default;
};

// How one placed copy is, as its agent last said.
enum class Phase {
  Pending,   // placed, its agent has not answered yet
  Starting,  // told to start
  Running,   // its process runs, readiness has not passed
  Ready,     // its process runs and is ready
  Backoff,   // it ended or failed its liveness probe; a restart is due
  Done,      // it ended and its restart policy says that this is the end
  Stopping,  // SIGTERM sent
  Stopped,   // nothing runs any more
  Refused,   // it cannot run here: no such command, user, directory
};
[[nodiscard]] std::string_view to_text(Phase phase);  // "pending", "starting", ...

struct InstanceStatus {
  InstanceId instance = 0;
  Phase phase = Phase::Pending;
  std::int64_t pid = 0;        // 0: none
  std::uint32_t restarts = 0;  // by the agent, since it was placed
  WallTime at{};               // when the phase began, by the agent's clock
  std::string why;             // last exit or failure, for people
  bool failed = false;         // with Done: it ended badly and is not tried again
  // What the probe that keeps it from being ready last said, for people; empty: nothing does. The
  // same words for the same cause: every change of it is a write of the masters.
  std::string probe{};
  WallTime next_start{};  // with Backoff and Refused: when it is tried again; 0: unknown
  bool operator==(const InstanceStatus&) const = default;
};

enum class Wanted { Run, Stop };

struct Placement {
  InstanceId instance = 0;
  std::string workload;
  std::uint64_t revision = 1;
  NodeName node;
  std::uint64_t token = 0;  // fencing token: monotonic over the cluster's life
  Wanted wanted = Wanted::Run;
  std::uint16_t port = 0;   // service port that it holds on its node; 0: none
  Resources resources;      // that it holds on its node
  bool lost = false;        // its node has failed; it may still run there
  InstanceId replaces = 0;  // the copy whose loss made this one necessary
  WallTime placed_at{};
  std::string reason;  // why this node
  InstanceStatus status;
  // Where it was given up before it was moved here (RestartSpec::moves), oldest first.
  std::vector<NodeName> given_up_on{};
  bool operator==(const Placement&) const = default;
};

// What happened, for people; newest last, bounded.
struct EventRecord {
  std::uint64_t sequence = 0;
  WallTime at{};
  std::string kind;     // "node-failed", "placed", "ready", ...: docs/REFERENCE.md lists them
  std::string subject;  // "node/n3", "workload/web", "instance/17", "cluster"
  std::string text;
  bool operator==(const EventRecord&) const = default;
};
inline constexpr std::size_t kEventsMax = 1024;

// An alert that receivers were told of, so that the next coordinator can resolve it.
struct AlertRecord {
  std::map<std::string, std::string> labels;  // with alertname
  std::map<std::string, std::string> annotations;
  WallTime starts_at{};
  WallTime notified_at{};
  bool operator==(const AlertRecord&) const = default;
};

// Which alerts nobody wants to hear of for a while.
enum class MatchKind {
  Equal,
  NotEqual,
  Like,  // * stands for any text
  NotLike,
  Regex,  // RE2, of the whole value; since version 4
  NotRegex,
};
// "==", "!=", "~", "!~", "=~", "!=~".
[[nodiscard]] std::string_view to_text(MatchKind kind);
struct Matcher {
  std::string label;
  MatchKind kind = MatchKind::Equal;
  std::string value;
  bool operator==(const Matcher&) const = default;
};
struct SilenceRecord {
  std::vector<Matcher> matchers;  // all must match; a label that is missing is empty
  WallTime starts{};
  WallTime ends{};
  std::string created_by;
  std::string comment;
  bool operator==(const SilenceRecord&) const = default;
};

// Copying it costs some pointers, whatever is in it.
struct ClusterState {
  std::uint32_t version = 1;  // the highest of the commands that were applied
  std::uint64_t index = 0;    // of the last applied command
  std::string id;             // of the cluster: random, for ever; empty: not formed yet
  NodeName coordinator;       // the last elected
  std::uint64_t term = 0;     // of its election
  SharedMap<NodeName, MasterRecord> masters;
  SharedMap<NodeName, NodeRecord> nodes;
  SharedMap<std::string, WorkloadRecord> workloads;
  SharedMap<InstanceId, Placement> placements;
  SharedMap<std::string, std::vector<std::string>> unplaceable;  // workload -> "node: reason"
  SharedMap<std::string, AlertRecord> alerts;                    // by fingerprint
  SharedMap<std::string, SilenceRecord> silences;                // by id
  CowList<EventRecord> events;
  std::uint64_t next_event = 1;
  InstanceId next_instance = 1;
  std::uint64_t next_token = 1;  // of placements and of leases
  CowMap<std::string, KeyRecord> kv;
  std::uint64_t kv_bytes = 0;         // of all keys and values
  CowList<KeyChange> kv_changes;      // oldest first, bounded
  std::uint64_t kv_changes_from = 0;  // every change after this index is in kv_changes
  CowMap<std::string, LeaseRecord> leases;
  SharedMap<std::string, TokenRecord> tokens;           // by id
  SharedMap<std::string, AuthorityRecord> authorities;  // by id
  SharedMap<NodeName, CertificateRecord> certificates;
  SharedMap<std::string, UserCertificateRecord> user_certificates;  // by serial
  SharedMap<std::string, RevokedRecord> revoked;                    // by serial
  GossipKeys gossip_keys;
  RememberedRequests requests;  // of clients, done last
  bool operator==(const ClusterState&) const = default;
};
// These many are remembered however old they are, and more while they are younger than agents go on
// asking (agent/core/questions.h: kPatience, twice when a master first took it itself); since
// version 4.
inline constexpr std::size_t kRequestsMax = 65'536;
inline constexpr std::uint64_t kRequestsKeptMs = 10'000;
inline constexpr std::size_t kRequestsInBurst = 8 * kRequestsMax;  // never more
inline constexpr std::size_t kRequestsOfVersion1 = 4096;

}  // namespace muster
