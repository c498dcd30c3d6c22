// The encoding of the replicated cluster state: field lists (base/wire/fields.h) for its messages
// in base/wire/wire.proto.
#pragma once

#include "base/model/cluster_state.h"
#include "base/wire/access_fields.h"
#include "base/wire/check_fields.h"
#include "base/wire/config_fields.h"
#include "base/wire/fields.h"
#include "base/wire/instance_fields.h"
#include "base/wire/outage_fields.h"
#include "base/wire/rollout_fields.h"
#include "base/wire/session_fields.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

inline constexpr std::uint32_t kAlertsMax = 100'000;          // in one command
inline constexpr std::uint32_t kDecodedRecordsMax = 100'000;  // for most other collections
// These three limits are higher than needed, so that later versions can store more.
inline constexpr std::uint32_t kDecodedEventsMax = 16 * kEventsMax;
inline constexpr std::uint32_t kDecodedRequestsMax = 2 * kRequestsInBurst;
inline constexpr std::uint32_t kDecodedKeysMax = 4 * kKeysMax;
inline constexpr Range kPid{0, std::numeric_limits<std::int32_t>::max()};

ENUMERATORS(NodeState, Alive, Failed, Left);
ENUMERATORS(Phase, Pending, Starting, Running, Ready, Backoff, Done, Stopping, Stopped, Refused);
ENUMERATORS(ConditionKind, StateDirectory, Interface, Clock, Starts);
ENUMERATORS(Maintenance, None, Cordoned, Draining);
ENUMERATORS(Excluded, No, Outlier, Unreachable);
ENUMERATORS(AlertSource, Unspecified, Cluster, Node, Outside);
ENUMERATORS(MatchKind, Equal, NotEqual, Like, NotLike, Regex, NotRegex);
ENUMERATORS(Code,
            InvalidArgument,
            NotFound,
            Conflict,
            PermissionDenied,
            Unavailable,
            Unknown,
            Exhausted,
            DataLoss,
            Timeout,
            Internal);

MESSAGE(Error,
        "error",
        field(1, "code", &T::code),
        field(2, "text", &T::text, Text{kTextBytesMax}),
        field(3, "precondition_failed", &T::precondition_failed));

MESSAGE(NodeInfo,
        "node_info",
        field(1, "name", &T::name, Name{}),
        field(2, "zone", &T::zone, Text{kLabelBytesMax}),
        pairs(3, "labels", &T::labels),
        field(4, "capacity", &T::capacity, Optional{}),
        field(5, "gossip", &T::gossip, Optional{}),
        field(6, "rpc", &T::rpc, Optional{}),
        field(7, "http", &T::http, Optional{}),
        field(8, "version", &T::version, Text{kLabelBytesMax}),
        field(9, "master", &T::master),
        field(10, "boot", &T::boot, Text{kLabelBytesMax}),
        field(11, "takes_no_workloads", &T::takes_workloads, Inverted{}),
        field(12, "takes_no_root_workloads", &T::takes_root_workloads, Inverted{}),
        field(13, "state_version", &T::state_version, DefaultsTo{kRelease0_1}),
        list(14, "drivers", &T::drivers, kTextsMax, Text{kLabelBytesMax}),
        list(15, "limits", &T::limits, kTextsMax, Text{kLabelBytesMax}),
        list(16, "fencers", &T::fencers, kTextsMax, Text{kLabelBytesMax}),
        pairs(17, "volumes", &T::volumes),
        field(18, "history_keep_ns", &T::history_keep),
        field(19, "router_metrics", &T::router_metrics, Optional{}),
        list(20, "secret_keys", &T::secret_keys, kServersMax, kLabel),
        field(21, "service_ips", &T::service_ips),
        field(22, "has_router", &T::has_router));

MESSAGE(Setback,
        "setback",
        field(1, "at_ms", &T::at),
        field(2, "what", &T::what, Text{kTextBytesMax}),
        field(3, "failover", &T::failover),
        field(4, "moved_off", &T::moved_off, NameOrNone{}),
        field(5, "workload", &T::workload, NameOrNone{}));

MESSAGE(ShutdownNotice, "parting", field(1, "return_within_ms", &T::return_within_ms));

MESSAGE(NodeCondition,
        "node_condition",
        field(1, "kind", &T::kind),
        field(2, "text", &T::text, Text{kTextBytesMax}),
        field(3, "interface", &T::interface, Text{kLabelBytesMax}));

MESSAGE(ComponentFault,
        "component_fault",
        field(1, "component", &T::component, Text{kLabelBytesMax}),
        field(2, "trouble", &T::trouble, Text{kTextBytesMax}),
        field(3, "since_ms", &T::since));

MESSAGE(FailedRelease,
        "failed_release",
        field(1, "node", &T::node, Name{}),
        field(2, "at_ms", &T::at),
        field(3, "why", &T::why, Text{kTextBytesMax}),
        field(4, "called_off", &T::called_off));

MESSAGE(StartFailure,
        "start_failure",
        field(1, "node", &T::node, Name{}),
        field(2, "revision", &T::revision),
        field(3, "at_ms", &T::at),
        field(4, "why", &T::why, Text{kTextBytesMax}));

ENUMERATORS(SecondTry::Outcome, Open, Won, Failed);
ENUMERATORS(SecondTry::Kind, Nothing, Revision, Instance);
MESSAGE(SecondTry,
        "second_try",
        field(1, "key", kKey),
        field(2, "first", &T::first),
        field(3, "workload", &T::workload, Name{}),
        field(4, "revision", &T::revision),
        field(5, "from", &T::from, Name{}),
        field(6, "to", &T::to, Name{}),
        field(7, "at_ms", &T::at),
        field(8, "why", &T::why, Text{kTextBytesMax}),
        field(9, "kind", &T::kind),
        field(10, "outcome", &T::outcome));

MESSAGE(StartTime, "start_time", field(1, "revision", &T::revision), field(2, "ms", &T::ms));
MESSAGE(IndexHome, "index_home", field(1, "node", &T::node, Name{}), field(2, "index", &T::index));

inline constexpr Text kDownloadsText{kDownloadKeyBytes * kDownloadKeysMax};
MESSAGE(NodeRecord,
        "node_record",
        field(1, "key", kKey, Name{}),
        field(2, "info", &T::info, Required{}),
        field(3, "state", &T::state),
        field(4, "since_ms", &T::since),
        field(5, "cut_off", &T::cut_off),
        field(6, "parting", &T::shutdown_notice),
        field(7, "maintenance", &T::maintenance, ZeroBased{}),
        field(8, "drain_by_ms", &T::drain_by),
        list(9, "setbacks", &T::setbacks, 16 * kSetbacksMax),
        field(10, "marks", &T::marks, Optional{}),
        list(11, "conditions", &T::conditions, kConditionsMax),
        field(12, "unhealthy_since_ms", &T::unhealthy_since),
        field(13, "recovered_at_ms", &T::recovered_at),
        list(14, "lost_work", &T::lost_work, kSetbacksMax),
        field(15, "downloads", &T::downloads, kDownloadsText),
        list(16, "faults", &T::faults, kComponentsMax));

MESSAGE(FormerSpec,
        "former_spec",
        field(1, "revision", &T::revision),
        field(2, "spec", &T::spec, Required{}),
        field(3, "restarted", &T::restarted));

MESSAGE(WorkloadRecord,
        "workload_record",
        field(1, "key", kKey, Name{}),
        field(2, "spec", &T::spec, Required{}),
        field(3, "revision", &T::revision),
        field(4, "applied_at_ms", &T::applied_at),
        list(5, "former", &T::former, 16 * kFormerSpecsMax),
        field(6, "unmanaged", &T::unmanaged),
        list(7, "setbacks", &T::setbacks, 16 * kSetbacksMax),
        field(8, "address_number", &T::address_number),
        list(9, "pins", &T::pins, kTextsMax),
        field(10, "roll", &T::roll, Optional{}),
        field(11, "count", &T::count),
        field(12, "may_have_run", &T::may_have_run),
        list(13, "start_failures", &T::start_failures, 16 * kStartFailuresMax),
        field(14, "after_met", &T::after_met),
        field(15, "holder_unknown", &T::holder_unknown),
        field(16, "start_time", &T::start_time, Optional{}),
        list(17, "homes", &T::homes, 16 * kIndexHomesMax),
        field(18, "follows_pruned", &T::follows_pruned),
        field(19, "failed_release", &T::failed_release),
        list(20, "image_builds", &T::image_builds, kTextsMax));

MESSAGE(DeletedData,
        "deleted_data",
        field(1, "key", kKey, Name{}),
        list(2, "homes", &T::homes, 16 * kIndexHomesMax),
        list(3, "volumes", &T::volumes, kTextsMax, Text{kTextBytesMax}),
        field(4, "index", &T::index));

MESSAGE(InstanceStatus,
        "instance_status",
        field(1, "instance", &T::instance),
        field(2, "phase", &T::phase),
        field(3, "pid", &T::pid, kPid),
        field(4, "restarts", &T::restarts),
        field(5, "at_ms", &T::at),
        field(6, "why", &T::why, Text{kTextBytesMax}),
        field(7, "failed", &T::failed),
        field(8, "probe", &T::probe, Text{kTextBytesMax}),
        field(9, "next_start_ms", &T::next_start),
        field(10, "standing", &T::standing, ZeroBased{}),
        field(11, "files", &T::files, Optional{}),
        field(12, "newest_peer", &T::newest_peer),
        field(13, "follows", &T::follows),
        field(14, "took_over", &T::took_over),
        field(15, "cannot_start", &T::cannot_start),
        field(16, "was_ready", &T::was_ready),
        field(17, "blind", &T::blind, Text{kTextBytesMax}),
        field(18, "peer_list", &T::peer_list),
        field(19, "paused", &T::paused),
        field(20, "address_conflict", &T::address_conflict, Text{kLabelBytesMax}),
        field(21, "start_ms", &T::start_ms),
        field(22, "first_served_at_ms", &T::first_served_at),
        field(23, "failures", &T::failures),
        field(24, "excluded", &T::excluded, ZeroBased{}),
        field(25, "timed_out", &T::timed_out),
        field(26, "owes_release", &T::owes_release),
        field(27, "release_failure", &T::release_failure, Text{kTextBytesMax}),
        field(28, "asks_to_begin", &T::asks_to_begin),
        field(29, "killed_at_ms", &T::killed_at),
        field(30, "killed_after_ns", &T::killed_after),
        field(31, "image", &T::image),
        field(32, "fencing", &T::fencing, Optional{}));

ENUMERATORS(Promiser::State, Added, Asked, Leaving, Withheld);
MESSAGE(Promiser,
        "promiser",
        field(1, "instance", &T::instance),
        field(2, "node", &T::node, NameOrNone{}),
        field(3, "state", &T::state),
        field(4, "gossip", &T::gossip, Optional{}));
MESSAGE(Promisers,
        "promisers",
        field(1, "version", &T::version),
        list(2, "members", &T::members, kServersMax),
        list(3, "addresses", &T::addresses, kTextsMax, Text{kHostBytesMax}));

MESSAGE(Placement,
        "placement",
        field(1, "key", kKey),
        field(2, "instance", &T::instance),
        field(3, "workload", &T::workload, Name{}),
        field(4, "revision", &T::revision),
        field(5, "node", &T::node, Name{}),
        field(6, "token", &T::token),
        field(7, "wanted", &T::wanted),
        field(8, "lost", &T::lost),
        field(9, "replaces", &T::replaces),
        field(10, "placed_at_ms", &T::placed_at),
        field(11, "reason", &T::reason, Text{kTextBytesMax}),
        field(12, "status", &T::status, Required{}),
        field(13, "port", &T::port),
        field(14, "resources", &T::resources, Optional{}),
        list(15, "given_up_on", &T::given_up_on, kTextsMax, Name{}),
        field(16, "lease_ns", &T::lease),
        field(17, "exclusive", &T::exclusive),
        field(18, "active", &T::active),
        field(19, "failed_promotions", &T::failed_promotions),
        list(20, "pins", &T::pins, kTextsMax),
        field(21, "turn", &T::turn),
        field(22, "ready_at_ms", &T::ready_at),
        field(23, "proof", &T::rollout_health, ZeroBased{}),
        field(24, "restarts_before", &T::restarts_before),
        field(25, "run", &T::run),
        field(26, "scheduled_ms", &T::scheduled),
        field(27, "moves_to", &T::moves_to, NameOrNone{}),
        field(28, "spec_bytes", &T::spec_bytes),
        field(29, "unconfirmed", &T::unconfirmed),
        field(30, "released", &T::released),
        list(31, "ports", &T::ports, kTextsMax),
        field(32, "index", &T::index),
        field(33, "promisers", &T::promisers),
        field(34, "is_second", &T::is_second),
        field(35, "was_ready", &T::was_ready),
        field(36, "unready_since_ms", &T::unready_since),
        field(37, "start_ms", &T::start_ms),
        field(38, "drained_from", &T::drained_from, NameOrNone{}),
        field(39, "hands_over", &T::hands_over),
        field(40, "permit", &T::permit, ZeroBased{}),
        field(41, "is_release_waived", &T::is_release_waived),
        field(42, "cause", &T::cause, ZeroBased{}),
        field(43, "fencing", &T::fencing, Optional{}));

struct Unplaceable {};
MESSAGE(Unplaceable,
        "unplaceable",
        field(1, "key", kKey, Name{}),
        list(2, "reasons", kWholeValue, kTextsMax, Text{kArgumentBytesMax}));

MESSAGE(EventRecord,
        "event_record",
        field(1, "sequence", &T::sequence),
        field(2, "at_ms", &T::at),
        field(3, "kind", &T::kind, Text{kLabelBytesMax}),
        field(4, "subject", &T::subject, Text{kLabelBytesMax}),
        field(5, "text", &T::stored_text, Text{kTextBytesMax}),
        pairs(6, "fields", &T::stored_fields));

MESSAGE(Decision,
        "decision",
        field(1, "event", &T::event, Required{}),
        field(2, "workload", &T::workload, NameOrNone{}),
        list(3, "grounds", &T::grounds, kTextsMax, Text{kTextBytesMax}));

MESSAGE(Brake,
        "brake",
        field(1, "since_ms", &T::since),
        list(2, "nodes", &T::nodes, kClusterNodesMax, Name{}));

MESSAGE(NotificationRecord,
        "alert_told",
        field(1, "flow", &T::flow, Fixed{}),
        field(2, "since_ms", &T::since),
        field(3, "accepted_at_ms", &T::accepted_at),
        field(4, "problem", &T::problem, Text{kTextBytesMax}));

MESSAGE(AlertAcknowledgement,
        "alert_acknowledgement",
        field(1, "until_ms", &T::until),
        field(2, "by", &T::by, Text{kLabelBytesMax}),
        field(3, "comment", &T::comment, Text{kTextBytesMax}));

MESSAGE(StoredAlertingConfig,
        "alert_document",
        field(1, "text", &T::text, Text{kAlertingConfigBytesMax}),
        field(2, "revision", &T::revision),
        field(3, "applied_at_ms", &T::applied_at),
        field(4, "applied_by", &T::applied_by, Text{kLabelBytesMax}));

MESSAGE(AlertRecord,
        "alert_record",
        pairs(1, "labels", &T::labels),
        pairs(2, "annotations", &T::annotations),
        field(3, "starts_at_ms", &T::starts_at),
        field(4, "notified_at_ms", &T::notified_at),
        field(5, "source", &T::source, ZeroBased{}),
        field(6, "over", &T::over),
        field(7, "ends_at_ms", &T::ends_at),
        field(8, "generator_url", &T::generator_url, Text{kTextBytesMax}),
        field(9, "acknowledged", &T::acknowledged),
        list(10, "told", &T::notifications, kDecodedRecordsMax));

struct AlertEntry {};
MESSAGE(AlertEntry,
        "alert_entry",
        field(1, "key", kKey, Text{kLabelBytesMax}),
        field(2, "alert", kWholeValue, Required{}));

MESSAGE(Matcher,
        "matcher",
        field(1, "label", &T::label, Text{kLabelBytesMax}),
        field(2, "kind", &T::kind),
        field(3, "value", &T::value, Text{kLabelBytesMax}));

MESSAGE(SilenceRecord,
        "silence_record",
        list(1, "matchers", &T::matchers, kTextsMax),
        field(2, "starts_ms", &T::starts),
        field(3, "ends_ms", &T::ends),
        field(4, "created_by", &T::created_by, Text{kLabelBytesMax}),
        field(5, "comment", &T::comment, Text{kTextBytesMax}),
        field(6, "is_downtime", &T::is_downtime),
        field(7, "during", &T::during, Text{kLabelBytesMax}));

struct SilenceEntry {};
MESSAGE(SilenceEntry,
        "silence_entry",
        field(1, "key", kKey, Text{kLabelBytesMax}),
        field(2, "silence", kWholeValue, Required{}));

MESSAGE(KeyRecord,
        "key_record",
        field(1, "key", kKey, Text{kKeyBytesMax}),
        field(2, "value", &T::value, Text{kValueBytesMax}),
        field(3, "created", &T::created),
        field(4, "modified", &T::modified),
        field(5, "version", &T::version),
        field(6, "flags", &T::flags),
        field(7, "lock_index", &T::lock_index),
        field(8, "session", &T::session, kSessionText));

MESSAGE(KeyChange,
        "key_change",
        field(1, "index", &T::index),
        field(2, "key", &T::key, Text{kKeyBytesMax}),
        field(3, "prefix", &T::prefix));

MESSAGE(LeaseRecord,
        "lease_record",
        field(1, "key", kKey, Text{kLabelBytesMax}),
        field(2, "holder", &T::holder, Text{kLabelBytesMax}),
        field(3, "token", &T::token),
        field(4, "ttl_ms", &T::ttl_ms),
        field(5, "granted_at_ms", &T::granted_at),
        field(6, "renewed", &T::renewed));

MESSAGE(FreedServiceIp,
        "freed_service_ip",
        field(1, "key", kKey, Name{}),
        field(2, "number", &T::number),
        field(3, "index", &T::index));

// The stored form of the remembered requests: a list of IDs, and a separate list for the requests
// that have a result. The string views point into the data that they were taken from.
struct RequestResult {
  std::uint32_t position = 0;  // index into the list of IDs; ascending
  std::uint64_t index = 0;
  std::string_view text{};
  std::uint64_t token = 0;
  std::optional<Error> error{};
  std::uint64_t asked = 0;
  std::uint64_t done_ms = 0;
};
MESSAGE(RequestResult,
        "request_result",
        field(1, "position", &T::position),
        field(2, "index", &T::index),
        field(3, "text", &T::text, Text{kTextBytesMax}),
        field(4, "token", &T::token),
        field(5, "error", &T::error),
        field(6, "asked", &T::asked, Fixed{}),
        field(7, "done_ms", &T::done_ms));
struct StoredRequests {
  std::vector<std::string_view> ids;
  std::vector<RequestResult> results;
  RequestClock clock;
  std::vector<char> texts{};  // during encoding, the storage for the string views above
};

// The state's StoredRequests are passed in place of a key, so that fields can refer to them.
MESSAGE(ClusterState,
        "cluster_state",
        field(1, "version", &T::version, Version{kStateVersion}),
        field(2, "index", &T::index),
        field(3, "coordinator", &T::coordinator, NameOrNone{}),
        field(4, "term", &T::term),
        entries(5, "nodes", &T::nodes, kAnyCount),
        entries(6, "workloads", &T::workloads, kAnyCount),
        entries(7, "placements", &T::placements, kAnyCount),
        entries<Unplaceable>(8, "unplaceable", &T::unplaceable, kAnyCount),
        entries<AlertEntry>(9, "alerts", &T::alerts, kAnyCount),
        list(10, "events", &T::events, kDecodedEventsMax),
        field(11, "next_event", &T::next_event),
        field(12, "next_instance", &T::next_instance),
        field(13, "next_token", &T::next_token),
        list(14, "requests", &StoredRequests::ids, kDecodedRequestsMax, Text{kLabelBytesMax}),
        list(15, "request_results", &StoredRequests::results, kDecodedRequestsMax),
        field(16, "id", &T::id, Text{kLabelBytesMax}),
        entries(17, "masters", &T::masters, kDecodedRecordsMax),
        entries(18, "leases", &T::leases, kDecodedRecordsMax),
        entries(19, "tokens", &T::tokens, kDecodedRecordsMax, &TokenRecord::id),
        entries(20, "authorities", &T::authorities, kDecodedRecordsMax, &AuthorityRecord::id),
        entries(21, "certificates", &T::certificates, kDecodedRecordsMax),
        entries(22, "revoked", &T::revoked, kDecodedRecordsMax),
        field(23, "gossip_keys", &T::gossip_keys, Optional{}),
        entries<SilenceEntry>(24, "silences", &T::silences, kDecodedRecordsMax),
        list(25, "kv_changes", &T::kv_changes, kDecodedRecordsMax),
        field(26, "kv_changes_from", &T::kv_changes_from),
        entries(28, "user_certificates", &T::user_certificates, kDecodedRecordsMax),
        group(&StoredRequests::clock,
              field(29, "requests_clock_ms", &RequestClock::ms),
              field(30, "requests_last_ms", &RequestClock::last)),
        field(31, "brake", &T::brake),
        field(32, "brake_released_ms", &T::brake_released),
        list(33, "decisions", &T::decisions, 4 * kDecisionsMax),
        field(34, "alerting", &T::alerting, Optional{}),
        entries(35, "sets", &T::sets, kDecodedRecordsMax),
        entries(36, "contents", &T::contents, kAnyCount),
        entries(37, "secrets", &T::secrets, kDecodedRecordsMax),
        field(38, "config_bytes", &T::config_bytes),
        field(39, "rollout", &T::rollout, Optional{}),
        entries(40, "revisions", &T::revisions, kAnyCount),
        entries(41, "jobs", &T::jobs, kAnyCount),
        field(42, "masters_kept", &T::masters_kept, Optional{}),
        field(43, "rebalancing", &T::rebalancing),
        entries(44, "freed_service_ips", &T::freed_service_ips, kAnyCount),
        field(45, "highest_service_ip", &T::highest_service_ip),
        field(46, "restored_at_ms", &T::restored_at),
        entries(47, "checks", &T::checks, kAnyCount),
        field(48, "decision_log_size", &T::decision_log_size, DefaultsTo{kDefaultDecisionLogSize}),
        entries(50, "sessions", &T::sessions, kAnyCount),
        field(51, "sessions_changed", &T::sessions_changed),
        entries(52, "lock_delays", &T::lock_delays, kAnyCount),
        entries<RegistrationEntry>(60, "registrations", &T::registrations, kAnyCount),
        field(61, "registered_bytes", &T::registered_bytes),
        entries(62, "second_tries", &T::second_tries, kDecodedRecordsMax),
        entries(63, "outages", &T::outages, kAnyCount),
        field(64, "unrecorded_from", &T::unrecorded_from),
        field(65, "unrecorded_below", &T::unrecorded_below),
        entries(66, "deleted_data", &T::deleted_data, kDecodedRecordsMax),
        keys_and_values(27, "kv", &T::kv, kDecodedKeysMax, &T::kv_bytes),
        no_field(&T::kv_bytes),
        no_field(&T::held_keys),
        no_field(&T::requests),
        no_field(&T::instance_index),
        no_field(&T::workload_index),
        no_field(&T::decision_bytes));

template <>
struct Hooks<ClusterState> {
  static void arrive(ClusterState& state, StoredRequests& requests, Reader& reader);
};

}  // namespace muster::protobuf
