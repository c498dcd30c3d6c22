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

#include "base/cow_list.h"
#include "base/cow_map.h"
#include "base/ids.h"
#include "base/model/access.h"
#include "base/model/alert_record.h"
#include "base/model/check.h"
#include "base/model/config_set.h"
#include "base/model/event.h"
#include "base/model/image_build.h"
#include "base/model/key_value.h"
#include "base/model/limits.h"
#include "base/model/node_condition.h"
#include "base/model/remembered_requests.h"
#include "base/model/revisions.h"
#include "base/model/workload.h"
#include "base/outages.h"
#include "base/packed_list.h"
#include "base/shared_map.h"
#include "base/state_version.h"
#include "base/time.h"

namespace muster {

enum class NodeState { Alive, Failed, Left };
[[nodiscard]] std::string_view to_text(NodeState state);  // "alive", "failed", "left"

// An agent says that it is about to go.
struct ShutdownNotice {
  // It restarts: its workloads run on, and for this long it is waited for. 0: it leaves for good,
  // and other nodes take its workloads over first.
  std::uint32_t return_within_ms = 0;
  [[nodiscard]] bool for_good() const { return return_within_ms == 0; }
  bool operator==(const ShutdownNotice&) const = default;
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
  bool takes_root_workloads = true;             // those that would run as root there
  std::uint32_t state_version = kStateVersion;  // its kStateVersion
  std::string boot;                             // of this agent process: random, new at every start
  std::vector<std::string> drivers{};           // besides "process", which every agent has
  // What of WorkloadSpec::limits its kernel keeps: "cpu", "memory", "pids".
  std::vector<std::string> limits{};
  // Who ends its leased copies when its agent cannot: "keeper" or "systemd", and "watchdog".
  std::vector<std::string> fencers{};
  std::map<std::string, std::string> volumes{};  // data that lies there: directories, by name
  Duration history_keep{0};                      // 0: it keeps no history, and so runs no rules
  Address router_metrics{};                // where its router's exporter listens; empty: nowhere
  std::vector<std::string> secret_keys{};  // ids of those in its secrets.keyring; the first seals
  std::uint32_t service_ips = 0;  // usable addresses in its services.range; 0: none, or not known
  bool has_router = false;        // it runs the HTTP load balancer
  bool operator==(const NodeInfo&) const = default;
};

// A failure of a node, or a move that a failure forced on a workload: what flap budgets count.
struct Setback {
  WallTime at{};
  std::string what;  // for people
  // These two: since 0.10.
  bool failover = false;   // another member became the active one
  NodeName moved_off{};    // instances were moved off this node
  std::string workload{};  // in NodeRecord::lost_work; since 0.12
  bool operator==(const Setback&) const = default;
};
void pack(const Setback& setback, Packer& out);  // both in base/wire/packed_values.cpp
void unpack(Unpacker& in, Setback& setback);
using Setbacks = PackedList<Setback>;
inline constexpr std::size_t kSetbacksMax = 100;  // the newest ones are kept

// What an operator has ordered for a node. It outlasts the node's failures and restarts.
enum class Maintenance {
  None,
  Cordoned,  // nothing new is placed there
  Draining,  // ... and what runs there goes elsewhere
};
[[nodiscard]] std::string_view to_text(Maintenance mode);  // "none", "cordoned", "draining"

// What an admin has said of a node. It outlasts the node's failures and restarts.
struct NodeMarks {
  std::map<std::string, std::string> labels{};      // that win; without a value: it has none such
  std::map<std::string, std::string> own_labels{};  // with those: what its agent says
  std::vector<Taint> taints{};
  NodeName successor{};  // while it is drained: where its copies go if they can
  bool removed = false;  // when it is drained, it is dismissed, revoked and forgotten
  bool operator==(const NodeMarks&) const = default;
};

struct NodeRecord {
  NodeInfo info;  // with NodeMarks::labels
  NodeState state = NodeState::Alive;
  WallTime since{};  // of the state
  // Membership sees it alive, and its agent has had no stream to the coordinator for a while.
  bool cut_off = false;
  std::optional<ShutdownNotice> shutdown_notice{};  // until an agent registers anew
  Maintenance maintenance = Maintenance::None;
  WallTime drain_by{};  // with Draining: what is still there then is stopped
  Setbacks setbacks{};  // since they were acknowledged; oldest first
  NodeMarks marks{};
  // These three: since 0.10.
  NodeConditions conditions{};
  WallTime unhealthy_since{};  // it has had conditions without a break
  WallTime recovered_at{};     // a condition ended, or it came back: what had failed may work now
  // These two: since 0.11.
  Setbacks lost_work{};      // instances that failed here and then ran elsewhere; the last few
  std::string downloads{};   // the download_key() of each artifact and image that it has
  ComponentFaults faults{};  // as its agent last reported them; since 0.11
  [[nodiscard]] const std::map<std::string, std::string>& own_labels() const {
    return marks.labels.empty() ? info.labels : marks.own_labels;
  }
  [[nodiscard]] bool leaves() const { return shutdown_notice && shutdown_notice->for_good(); }
  // Its work is to go elsewhere, and as a master it is not to lead.
  [[nodiscard]] bool vacates() const { return leaves() || maintenance == Maintenance::Draining; }
  bool operator==(const NodeRecord&) const = default;
};

struct FormerSpec {
  std::uint64_t revision = 0;
  WorkloadSpec spec;
  bool restarted = false;  // its copies are to go, whatever the spec is
  bool operator==(const FormerSpec&) const = default;
};
inline constexpr std::size_t kFormerSpecsMax = 8;
struct WorkloadRecord {
  WorkloadSpec spec;
  std::uint64_t revision = 1;  // raised by every change of the spec, and by every restart
  WallTime applied_at{};
  // What copies of earlier revisions run, oldest first; since version 4, at most kFormerSpecsMax.
  std::vector<FormerSpec> former{};
  bool unmanaged = false;            // its copies are neither probed, restarted nor moved
  Setbacks setbacks{};               // since they were acknowledged; oldest first
  std::uint32_t address_number = 0;  // ServiceSettings::address_number, where its spec asks for one
  Pins pins{};                       // of this revision
  WorkloadRollout roll{};
  std::optional<ReplicaCount> count{};
  // It runs only once and had no instance in the state that was restored, so it may have run since.
  // It is not started until its next revision. Since 0.10.
  bool may_have_run = false;
  // These two: since 0.10.
  std::vector<StartFailure> start_failures{};  // oldest first
  bool after_met = false;  // this revision was placed, so what it starts `after` was there once
  // It has a lease, and no instance has had that since the state was restored. Since
  // 0.11.
  bool holder_unknown = false;
  // These two: since 0.11. They are of instances that are no longer ready.
  StartTime start_time{};
  std::vector<IndexHome> homes{};  // oldest first
  // It has a lease, and the change that created it has pruned a workload with a lease, whose
  // instances end first. Cleared by its first instance. Since 0.12.
  bool follows_pruned = false;
  BoxedOptional<FailedRelease> failed_release{};  // until it is acknowledged; since 0.12
  std::vector<RevisionBuild> image_builds{};      // oldest first; since 0.13
  // How many copies it wants, unless it is a job or on every node.
  [[nodiscard]] std::uint32_t replicas() const { return count ? count->replicas : spec.replicas; }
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

// How far a copy is with being the active one (has_active()).
enum class Standing {
  Standby,    // also every copy of other workloads
  Promoting,  // it has the lease
  Active,     // ... is promoted, and has its address
  Demoting,
  Unfit,  // it could not be made active, and is no candidate for a while
};
[[nodiscard]] std::string_view to_text(Standing standing);  // "standby", "promoting", ...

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
  Standing standing = Standing::Standby;
  FilesStatus files{};
  // These two are for failsafe mode (failover/leases/failsafe.h); since 0.10.
  InstanceId newest_peer =
      0;                      // it needs the promises of all others up to this one; 0: it uses none
  std::uint64_t follows = 0;  // it promises nothing to an instance with a lower fencing token
  bool took_over = false;     // it has the floating IP by withoutQuorum: takeover; likewise
  // These three: since 0.10.
  bool cannot_start = false;  // for a fault of its node; Phase::Refused says the same
  bool was_ready = false;     // with Phase::Running: its present process has been ready
  std::string blind{};        // why a probe has not been run for a minute; empty: they are run
  // These three: since 0.11.
  std::uint64_t peer_list = 0;     // the Promisers::version whose instances it asks
  bool paused = false;             // its lease has run out
  std::string address_conflict{};  // another host answers for its floating IP; for people
  std::uint32_t start_ms = 0;      // from its last start until it was ready; since 0.11
  // These two: since 0.11.
  WallTime first_served_at{};  // by the agent's clock; 0: never. It serves except in its gaps
  BoxedOptional<RecentFailures> failures{};
  Excluded excluded = Excluded::No;  // with Phase::Running; `probe` says why. Since 0.11
  // With Phase::Running: it has been ready, and is unready only because its probe timed out. Since
  // 0.12.
  bool timed_out = false;
  // These two: since 0.12.
  bool owes_release = false;  // demote or onRelease has yet to undo what promote or onAcquire did
  std::string release_failure{};  // of the last of those, until the instance is active again
  // These five: since 0.13.
  bool asks_to_begin = false;         // only its StartPermit is missing, or was
  WallTime killed_at{};               // it was last killed because its time to stop was over
  Duration killed_after{0};           // that time
  BoxedOptional<ImageBuild> image{};  // that its container runs
  Fencing fencing{};                  // that its agent follows
  bool operator==(const InstanceStatus&) const = default;
};

// An instance whose promise the active one needs in failsafe mode (failover/leases/promisers.h).
struct Promiser {
  enum class State {
    Added,     // the holder has not confirmed that it asks this one
    Asked,     // it has
    Leaving,   // it cannot promise now, and is removed once the holder has confirmed the list again
    Withheld,  // likewise, and there is evidence that it never promises again
  };
  InstanceId instance = 0;  // 0: the holder asks instances of which there is no record
  NodeName node;
  State state = State::Added;
  Address gossip{};  // where the holder asks it: another machine may be given the node's name
  [[nodiscard]] bool is_required() const { return state != State::Added; }
  bool operator==(const Promiser&) const = default;
};
struct Promisers {
  std::uint64_t version = 0;  // raised by each change that the holder has to confirm
  std::vector<Promiser> members{};
  std::vector<std::string> addresses{};  // the holder's floating IPs: its spec may be deleted
  bool operator==(const Promisers&) const = default;
};

enum class Wanted { Run, Stop };

// An attempt of a job begins only after the masters have recorded that it may. So they know of one
// on a lost node whether it can have begun.
enum class StartPermit {
  NotNeeded,  // it is no job, or a master or its agent is older than 0.13
  Withheld,
  Given,
};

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
  Duration lease{0};       // lease_of() its spec
  bool exclusive = false;  // as its spec
  bool active = false;     // it shall be the active one; of a workload's copies one at most
  std::uint32_t failed_promotions = 0;  // since one succeeded here
  Pins pins{};
  std::uint32_t turn = 0;  // how many it was granted (GrantTurn)
  // All below: since 0.9.
  WallTime ready_at{};  // by the coordinator's clock; 0: it is not ready
  RolloutHealth rollout_health = RolloutHealth::None;
  std::uint32_t restarts_before = 0;  // setbacks() when it came to its revision
  std::uint64_t run = 0;              // JobRun::number of which it is an attempt; 0: of none
  WallTime scheduled{};               // JobRun::scheduled of that
  NodeName moves_to{};                // by a rebalance; empty: it stays
  // These two: since 0.10.
  std::uint32_t spec_bytes = 0;  // what its spec adds to the assignments of its node
  // It runs only once, the state was restored, and its agent has not reported it since. If the
  // agent does not have it, it may have run already and must not be started.
  bool unconfirmed = false;
  bool released = false;  // with Wanted::Stop: its unit is left running. Since 0.10
  // These two: since 0.10.
  NamedPorts ports{};  // all that it holds, if they are named; `port` is the first
  std::optional<std::uint32_t> index{};  // MUSTER_INDEX; nothing: it has none
  BoxedOptional<Promisers> promisers{};  // while it may be active; since 0.11
  // These five: since 0.11.
  bool is_second = false;      // of a SecondTry that is open, for the instance that it `replaces`
  bool was_ready = false;      // before its present phase
  WallTime unready_since{};    // by the coordinator's clock; 0: since it was placed
  std::uint32_t start_ms = 0;  // of its recent starts, the longest InstanceStatus::start_ms
  NodeName drained_from{};     // of an exclusive one: the draining node that it may go back to
  bool hands_over = false;     // it gives up its lease in a planned move; since 0.12
  // These four: since 0.13.
  StartPermit permit = StartPermit::NotNeeded;
  // Nobody waits for the release that it owes: another instance has been the holder since, or an
  // operator has acknowledged the failure.
  bool is_release_waived = false;
  Cause cause = Cause::Unknown;  // with Wanted::Stop
  Fencing fencing{};
  // Restarts here, and moves: each was after one restart or more.
  [[nodiscard]] std::uint32_t setbacks() const {
    return status.restarts + static_cast<std::uint32_t>(given_up_on.size());
  }
  // It runs, or is active, only under a lease.
  [[nodiscard]] bool leased() const { return exclusive || active; }
  bool operator==(const Placement&) const = default;
};

// An event about a node, a workload or an alert, kept for longer and with its grounds.
struct Decision {
  EventRecord event;
  std::string workload;              // that it is about; empty: none
  std::vector<std::string> grounds;  // such as the other candidates: "n2: port 80 is taken ..."
  bool operator==(const Decision&) const = default;
};
inline constexpr std::size_t kDecisionsMax = 200'000;
inline constexpr std::chrono::hours kDecisionsKept{7 * 24};

// So many nodes have failed at once that the fault may be elsewhere: their work is not moved.
struct Brake {
  WallTime since{};
  std::vector<NodeName> nodes;  // that had failed then
  bool operator==(const Brake&) const = default;
};

// How many masters the coordinator sees to.
struct MastersKept {
  std::uint32_t count = 0;  // 0: every node that is set up as one is one
  Duration after{0};        // one that has failed for so long is replaced by a spare
  bool operator==(const MastersKept&) const = default;
};

// Copies are being moved to emptier nodes.
struct Rebalancing {
  std::uint32_t moves = 0;  // so far
  InstanceId moving = 0;    // the last of them; 0: none yet
  WallTime moved_at{};
  bool operator==(const Rebalancing&) const = default;
};

// Which placements are of a workload, and which on a node; base/model/instance_index.h keeps it. It
// is derived: not stored, and no part of what masters agree on.
struct InstanceIndex {
  using Instances = CowMap<std::string, std::vector<InstanceId>>;  // each list ascending
  Instances of_workload;
  Instances on_node;
  InstanceId next = 0;  // the placements below it are here
  bool kept = true;     // false: it stays empty, for a state with only some of the placements
  bool operator==(const InstanceIndex& /*other*/) const { return true; }
};

// Totals and look-up tables of the workloads; failover/state/workload_index.h maintains it. It is
// derived, like InstanceIndex.
struct WorkloadIndex {
  // The maps as they were when the index was last updated.
  CowMap<std::string, WorkloadRecord> workloads;
  CowMap<std::string, Revisions> revisions;
  CowMap<std::string, ConfigSet> sets;

  CowMap<std::string, std::vector<std::string>> claims;  // service, route or IP -> sorted workloads
  CowMap<std::string, std::uint64_t> spec_bytes_of;      // by workload: its largest kept spec
  std::uint64_t spec_bytes = 0;
  std::uint64_t replicas = 0;
  std::uint64_t service_bytes = 0;           // of the service list, but for the next
  std::uint64_t service_bytes_per_node = 0;  // of workloads that run on every node
  std::uint64_t file_list_bytes = 0;
  bool operator==(const WorkloadIndex& /*other*/) const { return true; }
};

// The size of ClusterState::decisions. It is derived: the decoder adds it up.
struct DecisionBytes {
  std::uint64_t total = 0;
  [[nodiscard]] static std::uint64_t of(const Decision& decision);
  bool operator==(const DecisionBytes& /*other*/) const { return true; }
};

// A service IP that no service has now. It is kept for the service that had it last.
struct FreedServiceIp {
  std::uint32_t number = 0;  // ServiceSettings::address_number
  std::uint64_t index = 0;   // of the command that freed it
  bool operator==(const FreedServiceIp&) const = default;
};

// Copying it costs some pointers, whatever is in it.
struct ClusterState {
  std::uint32_t version = 1;  // the highest of the commands that were applied
  std::uint64_t index = 0;    // of the last applied command
  std::string id;             // of the cluster: random, for ever; empty: not formed yet
  NodeName coordinator;       // the last elected
  std::uint64_t term = 0;     // of its election
  SharedMap<NodeName, MasterRecord> masters;
  CowMap<NodeName, NodeRecord> nodes;
  CowMap<std::string, WorkloadRecord> workloads;
  CowMap<InstanceId, Placement> placements;
  CowMap<std::string, std::vector<std::string>> unplaceable;  // workload -> "node: reason"
  CowMap<std::string, AlertRecord> alerts;                    // by fingerprint
  SharedMap<std::string, SilenceRecord> silences;             // by id
  CowList<EventRecord> events;                                // newest last, at most kEventsMax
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
  std::optional<Brake> brake;
  WallTime brake_released{};    // by an operator: failures until then engage it no more
  CowList<Decision> decisions;  // oldest first; since version 6
  StoredAlertingConfig alerting;
  CowMap<std::string, ConfigSet> sets;
  CowMap<std::string, Content> contents;  // by SHA-256, in hex
  CowMap<std::string, SecretRecord> secrets;
  std::uint64_t config_bytes = 0;            // of contents and secrets
  Rollout rollout;                           // of kAgentsSet
  CowMap<std::string, Revisions> revisions;  // by workload
  CowMap<std::string, JobRecord> jobs;       // likewise
  MastersKept masters_kept;
  std::optional<Rebalancing> rebalancing;
  // These three: since 0.10.
  CowMap<std::string, FreedServiceIp> freed_service_ips;  // by service
  std::uint32_t highest_service_ip = 0;                   // ever given out; 0: not counted yet
  WallTime restored_at{};  // by the last restore or recovery: jobs may have run until then
  std::uint32_t decision_log_size = kDefaultDecisionLogSize;  // since 0.10
  CowMap<std::string, CheckRecord> checks;                    // since 0.10
  Registrations registrations;                                // these two: since 0.10
  std::uint64_t registered_bytes = 0;  // what they and their checks add to the service list
  // These four: since 0.10.
  CowMap<std::string, SessionRecord> sessions;  // by id
  std::uint64_t sessions_changed = 0;           // index at which one was last created or ended
  CowMap<std::string, LockDelay> lock_delays;   // by key
  HeldKeys held_keys;
  CowMap<InstanceId, SecondTry> second_tries;  // by the second instance; since 0.11
  CowMap<std::string, OutageLog> outages;      // by workload; since 0.11
  // The instance numbers that may have been in use before the last restore, without a record in its
  // snapshot. Only the coordinator reads them. Since 0.12.
  InstanceId unrecorded_from = 0;
  InstanceId unrecorded_below = 0;
  CowMap<std::string, DeletedData> deleted_data;  // by workload; since 0.13
  InstanceIndex instance_index;
  WorkloadIndex workload_index;
  DecisionBytes decision_bytes;
  bool operator==(const ClusterState&) const = default;
};
// These many are remembered however old they are, and more while they are younger than agents go on
// asking (agent/core/node/questions.h: kPatience, twice when a master first took it itself); since
// version 4.
inline constexpr std::size_t kRequestsMax = 65'536;
inline constexpr std::uint64_t kRequestsKeptMs = 10'000;
inline constexpr std::size_t kRequestsInBurst = 8 * kRequestsMax;  // never more
inline constexpr std::size_t kRequestsOfVersion1 = 4096;

}  // namespace muster
