// What may be proposed to the masters? The only inputs of failover/state/commands.h: apply().
//
// Every command is in logs for ever: fields are added, never changed or reused.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/model/alert_commands.h"
#include "base/model/check_commands.h"
#include "base/model/cluster_state.h"
#include "base/model/command_kind.h"
#include "base/model/config_commands.h"
#include "base/model/identity.h"
#include "base/model/rollout_commands.h"
#include "base/model/session_commands.h"
#include "base/variant.h"

namespace muster {

struct CoordinatorElected {  // the first command of every coordinator
  static constexpr CommandKind kKind{.field = 16, .name = "coordinator-elected"};
  NodeName node;
  std::uint64_t term = 0;
  std::string why;
  bool handed_over = false;  // its predecessor asked it to take over
  Duration leaderless{};     // before it, if that was long enough for a lost quorum; since 0.13
  bool operator==(const CoordinatorElected&) const = default;
};
struct NodeUp {  // registered, or back
  static constexpr CommandKind kKind{.field = 9, .name = "node-up"};
  NodeInfo info;
  bool operator==(const NodeUp&) const = default;
};
struct NodeSuspected {  // an event only: what the timeline needs
  static constexpr CommandKind kKind{.field = 10, .name = "node-suspected"};
  NodeName node;
  std::string evidence;
  bool operator==(const NodeSuspected&) const = default;
};
struct NodeFailed {
  static constexpr CommandKind kKind{.field = 11, .name = "node-failed"};
  NodeName node;
  std::string evidence;  // who accused, who confirmed
  bool operator==(const NodeFailed&) const = default;
};
struct NodeLeft {
  static constexpr CommandKind kKind{.field = 12, .name = "node-left"};
  NodeName node;
  bool operator==(const NodeLeft&) const = default;
};
struct PlaceInstance {  // of an exclusive workload, it has every other copy stopped
  static constexpr CommandKind kKind{.field = 5, .name = "place-instance"};
  std::string workload;
  std::uint64_t revision = 1;
  NodeName node;
  InstanceId replaces = 0;
  std::string reason;
  std::vector<std::string> grounds{};  // Decision::grounds; since version 6
  std::uint16_t port = 0;              // with WorkloadSpec::auto_port
  std::uint64_t run = 0;               // Placement::run
  NamedPorts ports{};                  // these two as in Placement
  std::optional<std::uint32_t> index{};
  bool is_second = false;  // it opens a SecondTry
  bool proven = false;     // with that: its revision has been ready somewhere
  // Not 0: this instance runs there already, with a lease of this length. Since 0.12.
  InstanceId adopted = 0;
  Duration lease{0};
  Cause cause = Cause::Unknown;  // of the instances that an exclusive one stops; since 0.13
  bool operator==(const PlaceInstance&) const = default;
};
struct KeepSecond {  // ends a SecondTry; one whose second instance is stopped has failed
  static constexpr CommandKind kKind{.field = 88, .name = "keep-second"};
  InstanceId instance = 0;
  bool won = false;          // false: the first one has gone for another reason
  bool blames_node = false;  // it is shown that the first one could not run there
  bool operator==(const KeepSecond&) const = default;
};
struct StopInstance {
  static constexpr CommandKind kKind{.field = 6, .name = "stop-instance"};
  InstanceId instance = 0;
  std::string reason;            // for people; no code reads it
  Cause cause = Cause::Unknown;  // since 0.13
  bool operator==(const StopInstance&) const = default;
};
struct ForgetInstance {  // it is known to run nowhere
  static constexpr CommandKind kKind{.field = 7, .name = "forget-instance"};
  InstanceId instance = 0;
  std::string reason;
  bool operator==(const ForgetInstance&) const = default;
};
struct KeepInstance {  // its node is back and still runs it
  static constexpr CommandKind kKind{.field = 8, .name = "keep-instance"};
  InstanceId instance = 0;
  bool operator==(const KeepInstance&) const = default;
};
struct ReportInstances {
  static constexpr CommandKind kKind{.field = 4, .name = "report-instances"};
  std::vector<InstanceStatus> statuses;
  bool operator==(const ReportInstances&) const = default;
};
struct MarkUnplaceable {  // empty: placeable again
  static constexpr CommandKind kKind{.field = 15, .name = "mark-unplaceable"};
  std::string workload;
  std::vector<std::string> reasons;
  bool operator==(const MarkUnplaceable&) const = default;
};

struct ClusterFormed {  // once: a state that has an id keeps it
  static constexpr CommandKind kKind{
      .field = 20, .name = "cluster-formed", .changes_facts = true, .leaves_plan = true};
  std::string id;
  bool operator==(const ClusterFormed&) const = default;
};
struct SetMaster {  // before it becomes a server of the consensus
  static constexpr CommandKind kKind{
      .field = 21, .name = "set-master", .changes_facts = true, .leaves_plan = true};
  NodeName name;
  Address rpc;
  MasterId id = 0;  // 0: that of a founder of this name
  bool operator==(const SetMaster&) const = default;
};
struct ForgetMaster {  // after it was one
  static constexpr CommandKind kKind{
      .field = 22, .name = "forget-master", .changes_facts = true, .leaves_plan = true};
  NodeName name;
  bool operator==(const ForgetMaster&) const = default;
};

// `expected`: Conflict unless the key's modified index is this one; 0: unless there is no such key.
struct PutKey {
  static constexpr CommandKind kKind{
      .field = 23, .name = "put-key", .role = Role::Operator, .leaves_plan = true};
  std::string key;
  Blob value;  // never null
  std::optional<std::uint64_t> expected{};
  bool operator==(const PutKey& other) const {
    return key == other.key && expected == other.expected && same_bytes(value, other.value);
  }
};
struct DeleteKey {
  static constexpr CommandKind kKind{
      .field = 24, .name = "delete-key", .role = Role::Operator, .leaves_plan = true};
  std::string key;
  std::optional<std::uint64_t> expected{};
  bool operator==(const DeleteKey&) const = default;
};
struct DeletePrefix {  // the empty prefix: every key
  static constexpr CommandKind kKind{
      .field = 25, .name = "delete-prefix", .role = Role::Operator, .leaves_plan = true};
  std::string prefix;
  bool operator==(const DeletePrefix&) const = default;
};

// Conflict while another holds it. Who holds it already gets a higher token, and the one before is
// of no use any more: its holder was restarted, or there are two of that name.
struct GrantLease {
  static constexpr CommandKind kKind{
      .field = 26, .name = "grant-lease", .role = Role::Operator, .leaves_plan = true};
  std::string name;
  std::string holder;
  std::uint32_t ttl_ms = 0;
  bool operator==(const GrantLease&) const = default;
};
struct RenewLease {
  static constexpr CommandKind kKind{
      .field = 27, .name = "renew-lease", .role = Role::Operator, .leaves_plan = true};
  std::string name;
  std::string holder;
  std::uint64_t token = 0;
  bool operator==(const RenewLease&) const = default;
};
struct ReleaseLease {
  static constexpr CommandKind kKind{
      .field = 28, .name = "release-lease", .role = Role::Operator, .leaves_plan = true};
  std::string name;
  std::string holder;
  std::uint64_t token = 0;
  bool operator==(const ReleaseLease&) const = default;
};
// By the coordinator, when the time is over for certain (failover/leases/named_leases.h). Conflict
// when it was renewed or granted again meanwhile.
struct ExpireLease {
  static constexpr CommandKind kKind{.field = 29, .name = "expire-lease", .leaves_plan = true};
  std::string name;
  std::uint64_t token = 0;
  std::uint64_t renewed = 0;
  bool operator==(const ExpireLease&) const = default;
};

struct PutToken {  // `created`, and `created_by` unless it is there, are taken from the command
  static constexpr CommandKind kKind{.field = 30,
                                     .name = "put-token",
                                     .role = Role::Admin,
                                     .changes_facts = true,
                                     .leaves_plan = true};
  TokenRecord token;
  bool operator==(const PutToken&) const = default;
};
struct DeleteToken {
  static constexpr CommandKind kKind{.field = 31,
                                     .name = "delete-token",
                                     .role = Role::Admin,
                                     .changes_facts = true,
                                     .leaves_plan = true};
  std::string id;
  bool operator==(const DeleteToken&) const = default;
};
// A node joins: takes one use of the token and records the certificate. By Command::at the token
// must not be expired; a name that has a valid certificate is refused unless `key` is the same, so
// that nobody takes the name of another with a token that he happens to have. The proposer hands
// the certificate out only when the state then names its serial: a repeated request may have been
// answered for another.
struct UseJoinToken {
  static constexpr CommandKind kKind{.field = 32, .name = "use-join-token", .leaves_plan = true};
  std::string id;
  NodeName node;
  std::string serial;
  std::string key{};  // as in CertificateRecord
  NodeRole role = NodeRole::Agent;
  WallTime expires{};
  std::string authority{};               // as in CertificateRecord
  std::vector<std::string> dns_names{};  // likewise
  bool operator==(const UseJoinToken&) const = default;
};
// A renewal: `replaces` is the serial that the node proved to have, and must be known as its own.
// Empty: its first, without a token; Conflict when it has one.
struct RecordCertificate {
  static constexpr CommandKind kKind{
      .field = 33, .name = "record-certificate", .leaves_plan = true};
  NodeName node;
  std::string serial;
  std::string key{};
  std::string replaces{};
  NodeRole role = NodeRole::Agent;
  WallTime issued{};
  WallTime expires{};
  std::string authority{};
  std::vector<std::string> dns_names{};  // of its first; a renewal keeps those on record
  bool operator==(const RecordCertificate&) const = default;
};
struct RevokeNode {  // all of its certificates
  static constexpr CommandKind kKind{
      .field = 34, .name = "revoke-node", .role = Role::Admin, .changes_facts = true};
  NodeName node;
  bool operator==(const RevokeNode&) const = default;
};
struct PutAuthority {  // an active one takes the place of the one that was
  static constexpr CommandKind kKind{
      .field = 35, .name = "put-authority", .changes_facts = true, .leaves_plan = true};
  AuthorityRecord authority;
  bool operator==(const PutAuthority&) const = default;
};
struct RetireAuthority {  // never the active one
  static constexpr CommandKind kKind{
      .field = 36, .name = "retire-authority", .changes_facts = true, .leaves_plan = true};
  std::string id;
  bool operator==(const RetireAuthority&) const = default;
};
struct PutGossipKeys {  // the whole ring
  static constexpr CommandKind kKind{
      .field = 37, .name = "put-gossip-keys", .changes_facts = true, .leaves_plan = true};
  std::vector<GossipKey> keys;
  std::string primary;
  bool operator==(const PutGossipKeys&) const = default;
};
// A person or a program was given a certificate; expired ones of others are forgotten.
struct RecordUserCertificate {
  static constexpr CommandKind kKind{
      .field = 41, .name = "record-user-certificate", .leaves_plan = true};
  std::string serial;
  std::string name;
  Role role = Role::Viewer;
  WallTime expires{};
  std::string authority{};  // as in UserCertificateRecord
  bool operator==(const RecordUserCertificate&) const = default;
};
struct RevokeUserCertificates {  // either all of `name`, or the one with this serial
  static constexpr CommandKind kKind{.field = 42,
                                     .name = "revoke-user-certificates",
                                     .role = Role::Admin,
                                     .changes_facts = true,
                                     .leaves_plan = true};
  std::string name;
  std::string serial;
  bool operator==(const RevokeUserCertificates&) const = default;
};

struct PutSilence {  // new, or in the place of the one that there is
  static constexpr CommandKind kKind{.field = 38, .name = "put-silence", .role = Role::Operator};
  std::string id;
  SilenceRecord silence;
  bool operator==(const PutSilence&) const = default;
};
struct DeleteSilence {
  static constexpr CommandKind kKind{.field = 39, .name = "delete-silence", .role = Role::Operator};
  std::string id;
  bool operator==(const DeleteSilence&) const = default;
};

struct ForgetNode {  // a dead one: Conflict while it is alive, or a master
  static constexpr CommandKind kKind{.field = 43, .name = "forget-node", .role = Role::Admin};
  NodeName node;
  bool operator==(const ForgetNode&) const = default;
};
struct NodeCutOff {  // or, with `cut_off` false, reached again: NodeRecord::cut_off
  static constexpr CommandKind kKind{.field = 45, .name = "node-cut-off"};
  NodeName node;
  bool cut_off = true;
  bool operator==(const NodeCutOff&) const = default;
};
struct SetConditions {  // NodeRecord::conditions
  static constexpr CommandKind kKind{.field = 81, .name = "set-conditions"};
  NodeName node;
  NodeConditions conditions;
  std::string downloads{};   // NodeRecord::downloads
  ComponentFaults faults{};  // NodeRecord::faults
  bool operator==(const SetConditions&) const = default;
};
struct NodeShutdownNotice {  // NodeRecord::shutdown_notice
  static constexpr CommandKind kKind{.field = 46, .name = "node-parting"};
  NodeName node;
  ShutdownNotice shutdown_notice;
  bool operator==(const NodeShutdownNotice&) const = default;
};
struct RestartWorkload {  // copy by copy, as a change of its spec
  static constexpr CommandKind kKind{
      .field = 44, .name = "restart-workload", .role = Role::Operator};
  std::string name;
  bool operator==(const RestartWorkload&) const = default;
};

// Makes a copy the active one, with a new fencing token, and all others of its workload standbys.
struct Activate {
  static constexpr CommandKind kKind{.field = 47, .name = "activate"};
  InstanceId instance = 0;
  std::string reason;
  bool forced = false;                 // by a failure of the one before: a Setback
  std::vector<std::string> grounds{};  // Decision::grounds
  bool operator==(const Activate&) const = default;
};
struct SwitchOver {  // the same for an operator: Conflict unless the copy there is a ready standby
  static constexpr CommandKind kKind{.field = 48, .name = "switch-over", .role = Role::Operator};
  std::string workload;
  NodeName node;
  bool operator==(const SwitchOver&) const = default;
};
struct SetPromisers {  // Placement::promisers; Conflict unless the instance still has this token
  static constexpr CommandKind kKind{.field = 87, .name = "set-promisers"};
  InstanceId instance = 0;
  std::uint64_t token = 0;
  BoxedOptional<Promisers> promisers{};
  bool operator==(const SetPromisers&) const = default;
};
struct SetFencing {  // Placement::fencing
  static constexpr CommandKind kKind{.field = 105, .name = "set-fencing", .since = kRelease0_13};
  InstanceId instance = 0;
  bool is_off = false;
  bool operator==(const SetFencing&) const = default;
};
struct MaintainNode {  // NodeRecord::maintenance
  static constexpr CommandKind kKind{.field = 49, .name = "maintain-node", .role = Role::Operator};
  NodeName node;
  Maintenance mode = Maintenance::None;
  Duration deadline{0};  // with Draining: from Command::at
  bool operator==(const MaintainNode&) const = default;
};
struct ManageWorkload {  // WorkloadRecord::unmanaged
  static constexpr CommandKind kKind{
      .field = 50, .name = "manage-workload", .role = Role::Operator};
  std::string name;
  bool managed = true;
  bool operator==(const ManageWorkload&) const = default;
};
// By the coordinator. Without nodes it is lifted: enough of them are back.
struct SetBrake {
  static constexpr CommandKind kKind{.field = 51, .name = "set-brake"};
  std::vector<NodeName> nodes;
  std::string reason;
  bool operator==(const SetBrake&) const = default;
};
struct ReleaseBrake {  // Conflict when it is not engaged
  static constexpr CommandKind kKind{.field = 52, .name = "release-brake", .role = Role::Operator};
  std::string comment;
  bool operator==(const ReleaseBrake&) const = default;
};
struct Acknowledge {  // forgets the Setbacks of a workload, or of a node
  static constexpr CommandKind kKind{.field = 53, .name = "acknowledge", .role = Role::Operator};
  std::string workload;  // empty: it is about `node`
  NodeName node;
  bool operator==(const Acknowledge&) const = default;
};
// When the coordinator knew that the events with these sequences were committed: for the record of
// decisions. It goes with a batch that is proposed anyway.
struct NoteCommit {
  static constexpr CommandKind kKind{.field = 54, .name = "note-commit", .leaves_plan = true};
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  WallTime at{};
  bool operator==(const NoteCommit&) const = default;
};
struct ResizeDecisionLog {  // ClusterState::decision_log_size
  static constexpr CommandKind kKind{
      .field = 86, .name = "resize-decision-log", .leaves_plan = true};
  std::uint32_t bytes = 0;
  bool operator==(const ResizeDecisionLog&) const = default;
};

using CommandBody =
    Variant<CoordinatorElected, NodeUp, NodeSuspected, NodeFailed, NodeLeft, PutWorkload,
            StopWorkload, PlaceInstance, StopInstance, ForgetInstance, KeepInstance,
            ReportInstances, MarkUnplaceable, AlertFiring, AlertResolved, ClusterFormed, SetMaster,
            ForgetMaster, PutKey, DeleteKey, DeletePrefix, GrantLease, RenewLease, ReleaseLease,
            ExpireLease, PutToken, DeleteToken, UseJoinToken, RecordCertificate, RevokeNode,
            PutAuthority, RetireAuthority, PutGossipKeys, PutSilence, DeleteSilence,
            RecordUserCertificate, RevokeUserCertificates, ForgetNode, RestartWorkload, NodeCutOff,
            NodeShutdownNotice, Activate, SwitchOver, MaintainNode, ManageWorkload, SetBrake,
            ReleaseBrake, Acknowledge, NoteCommit, PutAlertingConfig, ChangeAlerts, PostAlerts,
            RecordNotification, AcknowledgeAlert, PutConfig, DeleteConfig, PutSecret, DeleteSecret,
            Reencrypt, GrantTurn, StepConfig, SteerConfig, NoteHealthy, StepRollout, SteerRollout,
            ScaleWorkload, Autoscale, KeepSchedule, AdvanceRun, SteerJob, MarkNode, RetireNode,
            Rebalance, StepRebalance, KeepMasters, RegisterService, DeregisterService,
            SetConditions, PutCheck, DeleteCheck, PingCheck, ChangeChecks, ChangeKey, CreateSession,
            RenewSession, DestroySession, ExpireSessions, ResizeDecisionLog, SetPromisers,
            KeepSecond, RecordOutages, ApplyManifest, KeyTransaction, MoveSilence, SetFencing>;
extern template struct VariantOperations<CommandBody>;

template <class... Bodies>
consteval std::array<CommandKind, sizeof...(Bodies)> kinds_of(const Variant<Bodies...>* /*which*/) {
  return {Bodies::kKind...};
}
// By CommandBody::index().
inline constexpr auto kCommandTable = kinds_of(static_cast<const CommandBody*>(nullptr));
static_assert(std::all_of(kCommandTable.begin(), kCommandTable.end(),
                          [](const CommandKind& kind) {
                            return !kind.name.empty() && kind.since <= kStateVersion &&
                                   std::count_if(kCommandTable.begin(), kCommandTable.end(),
                                                 [&](const CommandKind& other) {
                                                   return other.name == kind.name ||
                                                          other.field == kind.field;
                                                 }) == 1;
                          }),
              "a command without a name, or with the name or number of another");
[[nodiscard]] inline const CommandKind& kind_of(const CommandBody& body) {
  return kCommandTable[body.index()];
}

struct Command {
  CommandBody body;
  WallTime at{};          // by the proposer's clock
  std::string request{};  // id of the client's request; empty: never repeated
  Actor by{};
  // What it means is fixed by its version for ever. 1: only successful requests are remembered,
  // and without their results. From 4 on they are remembered by time as well, and a workload's spec
  // that equals what copies of it still run keeps them.
  std::uint32_t version = kCommandVersion;
  // With a `request`: a digest of what the client sent, the same on a retry; 0: not known. Not of
  // the body, which may hold what is drawn or read from a clock for each try.
  std::uint64_t asked = 0;
  bool operator==(const Command&) const = default;
};

inline constexpr std::size_t kOutcomeBytesMax = std::size_t{4} << 20;  // of Outcome::text

// What came of a command.
struct Outcome {
  std::string text;         // what happened, for people
  std::uint64_t index = 0;  // of the command that did it; 0: not remembered
  std::uint64_t token = 0;  // fencing token of a granted lease
  bool repeated = false;    // it was done before: this is the answer of then
  bool changed = true;      // false: the state was already as the command asks
  bool operator==(const Outcome&) const = default;
  friend bool operator==(const Outcome& outcome, std::string_view words) {
    return outcome.text == words;
  }
};

}  // namespace muster
