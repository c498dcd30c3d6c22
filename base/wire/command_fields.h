// The encoding of commands, the entries of the masters' log: field lists (base/wire/fields.h) for
// their messages in base/wire/wire.proto.
#pragma once

#include "base/model/command.h"
#include "base/wire/access_fields.h"
#include "base/wire/fields.h"
#include "base/wire/state_fields.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

// --- nodes and masters ---

MESSAGE(CoordinatorElected,
        "coordinator_elected",
        field(1, "node", &T::node, Name{}),
        field(2, "term", &T::term),
        field(3, "why", &T::why, Text{kTextBytesMax}),
        field(4, "handed_over", &T::handed_over),
        field(5, "leaderless_ns", &T::leaderless));
MESSAGE(NodeUp, "node_up", field(1, "info", &T::info, Required{}));
MESSAGE(NodeSuspected,
        "node_suspected",
        field(1, "node", &T::node, Name{}),
        field(2, "evidence", &T::evidence, Text{kTextBytesMax}));
MESSAGE(NodeFailed,
        "node_failed",
        field(1, "node", &T::node, Name{}),
        field(2, "evidence", &T::evidence, Text{kTextBytesMax}));
MESSAGE(NodeLeft, "node_left", field(1, "node", &T::node, Name{}));
MESSAGE(ForgetNode, "forget_node", field(1, "node", &T::node, Name{}));
MESSAGE(NodeCutOff,
        "node_cut_off",
        field(1, "node", &T::node, Name{}),
        field(2, "cut_off", &T::cut_off));
MESSAGE(SetConditions,
        "set_conditions",
        field(1, "node", &T::node, Name{}),
        list(2, "conditions", &T::conditions, kConditionsMax),
        field(3, "downloads", &T::downloads, kDownloadsText),
        list(4, "faults", &T::faults, kComponentsMax));
MESSAGE(FoundOutages,
        "found_outages",
        field(1, "workload", &T::workload, Name{}),
        list(2, "outages", &T::outages, kOutagesMax));
MESSAGE(RecordOutages, "record_outages", list(1, "found", &T::found, kOutageLogsAtOnceMax));
MESSAGE(ResizeDecisionLog, "resize_decision_log", field(1, "bytes", &T::bytes));
MESSAGE(NodeShutdownNotice,
        "node_parting",
        field(1, "node", &T::node, Name{}),
        field(2, "parting", &T::shutdown_notice, Required{}));
MESSAGE(ClusterFormed, "cluster_formed", field(1, "id", &T::id, Text{kLabelBytesMax}));
MESSAGE(SetMaster,
        "set_master",
        field(1, "name", &T::name, Name{}),
        field(2, "rpc", &T::rpc),
        field(3, "id", &T::id, Fixed{}));
MESSAGE(ForgetMaster, "forget_master", field(1, "name", &T::name, Name{}));

// --- workloads and alerts ---

MESSAGE(PutWorkload,
        "put_workload",
        field(1, "spec", &T::spec, Required{}),
        field(2, "comment", &T::comment, Text{kLabelBytesMax}),
        field(3, "retry", &T::retry));
MESSAGE(StopWorkload,
        "stop_workload",
        field(1, "name", &T::name, Name{}),
        field(2, "keep", &T::keep));
MESSAGE(RestartWorkload, "restart_workload", field(1, "name", &T::name, Name{}));
MESSAGE(PlaceInstance,
        "place_instance",
        field(1, "workload", &T::workload, Name{}),
        field(2, "revision", &T::revision),
        field(3, "node", &T::node, Name{}),
        field(4, "replaces", &T::replaces),
        field(5, "reason", &T::reason, Text{kTextBytesMax}),
        list(6, "grounds", &T::grounds, kTextsMax, Text{kTextBytesMax}),
        field(7, "port", &T::port),
        field(8, "run", &T::run),
        list(9, "ports", &T::ports, kTextsMax),
        field(10, "index", &T::index),
        field(11, "is_second", &T::is_second),
        field(12, "proven", &T::proven),
        field(13, "adopted", &T::adopted),
        field(14, "lease_ns", &T::lease),
        field(15, "cause", &T::cause, ZeroBased{}));
MESSAGE(KeepSecond,
        "keep_second",
        field(1, "instance", &T::instance),
        field(2, "won", &T::won),
        field(3, "blames_node", &T::blames_node));
MESSAGE(StopInstance,
        "stop_instance",
        field(1, "instance", &T::instance),
        field(2, "reason", &T::reason, Text{kTextBytesMax}),
        field(3, "cause", &T::cause, ZeroBased{}));
MESSAGE(ForgetInstance,
        "forget_instance",
        field(1, "instance", &T::instance),
        field(2, "reason", &T::reason, Text{kTextBytesMax}));
MESSAGE(SetFencing,
        "set_fencing",
        field(1, "instance", &T::instance),
        field(2, "is_off", &T::is_off));
MESSAGE(SetPromisers,
        "set_promisers",
        field(1, "instance", &T::instance),
        field(2, "token", &T::token),
        field(3, "promisers", &T::promisers));
MESSAGE(KeepInstance, "keep_instance", field(1, "instance", &T::instance));
MESSAGE(ReportInstances, "report_instances", list(1, "statuses", &T::statuses, kInstancesMax));
MESSAGE(MarkUnplaceable,
        "mark_unplaceable",
        field(1, "workload", &T::workload, Name{}),
        list(2, "reasons", &T::reasons, kTextsMax, Text{kArgumentBytesMax}));
MESSAGE(AlertFiring,
        "alert_firing",
        field(1, "fingerprint", &T::fingerprint, Text{kLabelBytesMax}),
        field(2, "alert", &T::alert, Required{}));
MESSAGE(AlertResolved,
        "alert_resolved",
        field(1, "fingerprint", &T::fingerprint, Text{kLabelBytesMax}));
MESSAGE(PutAlertingConfig,
        "put_alert_document",
        field(1, "text", &T::text, Text{kAlertingConfigBytesMax}));
MESSAGE(ChangeAlerts,
        "change_alerts",
        field(1, "source", &T::source, ZeroBased{}),
        list(2, "firing", &T::firing, kAlertsAtOnceMax),
        list(3, "ended", &T::ended, kAlertsMax, Text{kLabelBytesMax}),
        list(4, "forgotten", &T::forgotten, kAlertsMax, Text{kLabelBytesMax}));
MESSAGE(PostAlerts, "post_alerts", list(1, "alerts", &T::alerts, kAlertsAtOnceMax));
ENUMERATORS(NotificationStep, Started, Accepted, Finished, Failed);
MESSAGE(RecordNotification,
        "note_telling",
        field(1, "what", &T::what),
        field(2, "flow", &T::flow, Fixed{}),
        list(3, "fingerprints", &T::fingerprints, kAlertsMax, Text{kLabelBytesMax}),
        field(4, "receiver", &T::receiver, Text{kLabelBytesMax}),
        field(5, "escalates", &T::escalates),
        field(6, "why", &T::why, Text{kTextBytesMax}),
        field(7, "at_ms", &T::at));
MESSAGE(AcknowledgeAlert,
        "acknowledge_alert",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "time_ns", &T::time),
        field(3, "comment", &T::comment, Text{kTextBytesMax}));
MESSAGE(PutSilence,
        "put_silence",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "silence", &T::silence, Required{}));
MESSAGE(DeleteSilence, "delete_silence", field(1, "id", &T::id, Text{kLabelBytesMax}));
MESSAGE(MoveSilence,
        "move_silence",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "starts_ms", &T::starts),
        field(3, "ends_ms", &T::ends));

// --- checks ---

MESSAGE(PutCheck, "put_check", field(1, "spec", &T::spec, Required{}));
MESSAGE(DeleteCheck, "delete_check", field(1, "name", &T::name, kCheckName));
ENUMERATORS(JobEvent, Succeeded, Started, Failed);
MESSAGE(PingCheck,
        "ping_check",
        field(1, "name", &T::name, Name{}),
        field(2, "event", &T::event, ZeroBased{}),
        field(3, "message", &T::message, Text{kCheckMessageBytesMax}),
        field(4, "age_ns", &T::age));
MESSAGE(CheckChange,
        "check_change",
        field(1, "name", &T::name, kCheckName),
        field(2, "version", &T::version),
        field(3, "state", &T::state),
        field(4, "reason", &T::reason, kCheckMessage),
        list(5, "votes", &T::votes, kCheckVotesMax),
        field(6, "began_at_ms", &T::began_at),
        field(7, "seen_at_ms", &T::seen_at),
        field(8, "past_from_ms", &T::past_from));
MESSAGE(ChangeChecks, "change_checks", list(1, "changes", &T::changes, kChecksAtOnceMax));

MESSAGE(RegisterService,
        "register_service",
        field(1, "service", &T::service, Required{}),
        list(2, "checks", &T::checks, kChecksAtOnceMax),
        field(3, "replace_checks", &T::replace_checks));
MESSAGE(DeregisterService,
        "deregister_service",
        field(1, "node", &T::node, Name{}),
        field(2, "id", &T::id, kRegisteredText),
        field(3, "failed_check", &T::failed_check, kCheckName));

MESSAGE(PruneLabel,
        "prune_label",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "value", &T::value, Text{kLabelBytesMax}));
MESSAGE(ApplyManifest,
        "apply_manifest",
        list(1, "workloads", &T::workloads, kManifestDocumentsMax),
        list(2, "services", &T::services, kTextsMax),
        list(3, "checks", &T::checks, kTextsMax),
        list(4, "origins", &T::origins, kManifestDocumentsMax, Text{kLabelBytesMax}),
        field(5, "prune", &T::prune),
        field(6, "dry_run", &T::dry_run));

// --- keys and leases ---

MESSAGE(PutKey,
        "put_key",
        field(1, "key", &T::key, Text{kKeyBytesMax}),
        field(2, "value", &T::value, Text{kValueBytesMax}),
        field(3, "expected", &T::expected));
MESSAGE(DeleteKey,
        "delete_key",
        field(1, "key", &T::key, Text{kKeyBytesMax}),
        field(2, "expected", &T::expected));
MESSAGE(DeletePrefix, "delete_prefix", field(1, "prefix", &T::prefix, Text{kKeyBytesMax}));
MESSAGE(GrantLease,
        "lease",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "holder", &T::holder, Text{kLabelBytesMax}),
        field(3, "ttl_ms", &T::ttl_ms));
MESSAGE(RenewLease,
        "lease",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "holder", &T::holder, Text{kLabelBytesMax}),
        field(3, "token", &T::token));
MESSAGE(ReleaseLease,
        "lease",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "holder", &T::holder, Text{kLabelBytesMax}),
        field(3, "token", &T::token));
MESSAGE(ExpireLease,
        "lease",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "token", &T::token),
        field(3, "renewed", &T::renewed));

// --- access ---

MESSAGE(PutToken, "put_token", field(1, "token", &T::token, Required{}));
MESSAGE(DeleteToken, "delete_token", field(1, "id", &T::id, Text{kLabelBytesMax}));
MESSAGE(UseJoinToken,
        "use_join_token",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "node", &T::node, Name{}),
        field(3, "serial", &T::serial, Text{kLabelBytesMax}),
        field(4, "key", &T::key, Text{kLabelBytesMax}),
        field(5, "role", &T::role),
        field(6, "expires_ms", &T::expires),
        field(7, "authority", &T::authority, Text{kLabelBytesMax}),
        list(8, "dns_names", &T::dns_names, kServersMax, Text{kHostBytesMax}));
MESSAGE(RecordCertificate,
        "record_certificate",
        field(1, "node", &T::node, Name{}),
        field(2, "serial", &T::serial, Text{kLabelBytesMax}),
        field(3, "key", &T::key, Text{kLabelBytesMax}),
        field(4, "replaces", &T::replaces, Text{kLabelBytesMax}),
        field(5, "role", &T::role),
        field(6, "issued_ms", &T::issued),
        field(7, "expires_ms", &T::expires),
        field(8, "authority", &T::authority, Text{kLabelBytesMax}),
        list(9, "dns_names", &T::dns_names, kServersMax, Text{kHostBytesMax}));
MESSAGE(RevokeNode, "revoke_node", field(1, "node", &T::node, Name{}));
MESSAGE(PutAuthority, "put_authority", field(1, "authority", &T::authority, Required{}));
MESSAGE(RetireAuthority, "retire_authority", field(1, "id", &T::id, Text{kLabelBytesMax}));
MESSAGE(PutGossipKeys,
        "put_gossip_keys",
        list(1, "keys", &T::keys, kTextsMax),
        field(2, "primary", &T::primary, Text{kLabelBytesMax}));
MESSAGE(RecordUserCertificate,
        "record_user_certificate",
        field(1, "serial", &T::serial, Text{kLabelBytesMax}),
        field(2, "name", &T::name, Name{}),
        field(3, "role", &T::role),
        field(4, "expires_ms", &T::expires),
        field(5, "authority", &T::authority, Text{kLabelBytesMax}));
MESSAGE(RevokeUserCertificates,
        "revoke_user_certificates",
        field(1, "name", &T::name, NameOrNone{}),
        field(2, "serial", &T::serial, Text{kLabelBytesMax}));

// --- failover ---

MESSAGE(Activate,
        "activate",
        field(1, "instance", &T::instance),
        field(2, "reason", &T::reason, Text{kTextBytesMax}),
        field(3, "forced", &T::forced),
        list(4, "grounds", &T::grounds, kTextsMax, Text{kTextBytesMax}));
MESSAGE(SwitchOver,
        "switch_over",
        field(1, "workload", &T::workload, Name{}),
        field(2, "node", &T::node, Name{}));
MESSAGE(MaintainNode,
        "maintain_node",
        field(1, "node", &T::node, Name{}),
        field(2, "mode", &T::mode, ZeroBased{}),
        field(3, "deadline_ns", &T::deadline));
MESSAGE(ManageWorkload,
        "manage_workload",
        field(1, "name", &T::name, Name{}),
        field(2, "managed", &T::managed));
MESSAGE(SetBrake,
        "set_brake",
        list(1, "nodes", &T::nodes, kClusterNodesMax, Name{}),
        field(2, "reason", &T::reason, Text{kTextBytesMax}));
MESSAGE(ReleaseBrake, "release_brake", field(1, "comment", &T::comment, Text{kLabelBytesMax}));
MESSAGE(Acknowledge,
        "acknowledge",
        field(1, "workload", &T::workload, NameOrNone{}),
        field(2, "node", &T::node, NameOrNone{}));
MESSAGE(NoteCommit,
        "note_commit",
        field(1, "first", &T::first),
        field(2, "last", &T::last),
        field(3, "at_ms", &T::at));

// The field number of each command body comes from its CommandKind.
inline constexpr auto kCommandNumbers = [] {
  std::array<int, kCommandTable.size()> numbers{};
  std::transform(
      kCommandTable.begin(), kCommandTable.end(), numbers.begin(), [](const CommandKind& kind) {
        return kind.field;
      });
  return numbers;
}();

MESSAGE(Command,
        "command",
        field(1, "version", &T::version, Version{kStateVersion}),
        field(2, "at_ms", &T::at),
        field(3, "request", &T::request, Text{kLabelBytesMax}),
        field(19, "by", &T::by, Optional{}),
        field(40, "asked", &T::asked, Fixed{}),
        one_of("body", &T::body, kCommandNumbers, true));

}  // namespace muster::protobuf
