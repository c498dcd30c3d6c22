// The encoding of the frames that agents send on their streams: field lists (base/wire/fields.h)
// for their messages in base/wire/wire.proto.
#pragma once

#include "base/model/rpc.h"
#include "base/wire/command_fields.h"
#include "base/wire/consensus_fields.h"
#include "base/wire/fields.h"
#include "base/wire/state_fields.h"
#include "base/wire/traffic_fields.h"

namespace muster::protobuf {

// The format version of an agent's stored data. This muster writes it, and reads no newer version.
inline constexpr std::uint32_t kFormatVersion = 1;
inline constexpr std::size_t kBundleBytesMax = std::size_t{1} << 20;
// Nanoseconds since boot. The maximum exceeds any uptime, and is low enough that adding a lease
// duration cannot overflow.
inline constexpr Range kBootNs{0, std::numeric_limits<std::int64_t>::max() / 2};

ENUMERATORS(rpc::Purpose, Agent, Master);
ENUMERATORS(rpc::MasterChange, Add, Remove, Transfer);
ENUMERATORS(rpc::Rotation, Authority, GossipKey);

// --- masters and agents ---

MESSAGE(rpc::MasterAddress,
        "master_address",
        field(1, "name", &T::name, Name{}),
        field(2, "rpc", &T::rpc, Required{}));

MESSAGE(rpc::Hello,
        "hello",
        field(1, "protocol_min", &T::protocol_min),
        field(2, "protocol_max", &T::protocol_max),
        field(3, "cluster", &T::cluster, Text{kLabelBytesMax}),
        field(4, "from", &T::from, Name{}),
        field(5, "masters", &T::masters, Fixed{}),
        field(6, "purpose", &T::purpose),
        field(7, "cluster_id", &T::cluster_id, Text{kLabelBytesMax}),
        field(8, "boot", &T::boot, Text{kLabelBytesMax}),
        field(9, "master_id", &T::master_id, Fixed{}));

MESSAGE(rpc::HelloReply,
        "hello_reply",
        field(1, "refused", &T::refused),
        field(2, "why", &T::why, Text{kTextBytesMax}),
        field(3, "coordinator", &T::coordinator, NameOrNone{}),
        field(4, "coordinator_rpc", &T::coordinator_rpc, Optional{}),
        field(5, "term", &T::term),
        field(6, "here", &T::here),
        field(7, "cluster_id", &T::cluster_id, Text{kLabelBytesMax}),
        field(8, "remembered", &T::remembered),
        list(9, "masters", &T::masters, rpc::kMastersMax),
        field(10, "blank", &T::blank),
        field(11, "state_version", &T::state_version, DefaultsTo{kRelease0_1}));

MESSAGE(rpc::LastSeen,
        "last_seen",
        field(1, "node", &T::node, Name{}),
        field(2, "ago_ms", &T::ago_ms),
        field(3, "instance", &T::instance));
MESSAGE(rpc::RunningInstance,
        "running_instance",
        field(1, "instance", &T::instance),
        field(2, "workload", &T::workload, Name{}),
        field(3, "spec_digest", &T::spec_digest, Fixed{}),
        field(4, "port", &T::port),
        list(5, "ports", &T::ports, kTextsMax),
        field(6, "index", &T::index),
        field(7, "lease_ns", &T::lease),
        field(8, "exclusive", &T::exclusive));
MESSAGE(rpc::Register,
        "register",
        field(1, "info", &T::info, Required{}),
        list(2, "instances", &T::instances, kInstancesMax),
        field(3, "master_id", &T::master_id, Fixed{}),
        field(4, "services", &T::services, Fixed{}),
        list(5, "supplies", &T::config_items, 10 * kTextsMax),
        field(6, "config", &T::config, Optional{}),
        field(7, "nodes", &T::nodes, Fixed{}),
        list(8, "last_seen", &T::last_seen, rpc::kLastSeenMax),
        field(9, "serves_https", &T::serves_https),
        list(10, "running", &T::running, kInstancesMax));

MESSAGE(rpc::LeaseRequest,
        "lease_ask",
        field(1, "instance", &T::instance),
        field(2, "held", &T::held),
        field(3, "paused_token", &T::paused_token),
        field(4, "promised", &T::promised));

MESSAGE(rpc::LeaseAnswer,
        "lease_answer",
        field(1, "instance", &T::instance),
        field(2, "refusal", &T::refusal, Text{kLabelBytesMax}),
        field(3, "taken", &T::taken),
        field(4, "token", &T::token),
        field(5, "extension_ms", &T::extension_ms),
        field(6, "unproven", &T::unproven));

MESSAGE(rpc::Preflight,
        "start_check",
        field(1, "revision", &T::revision),
        field(2, "spec", &T::spec, Required{}),
        list(3, "pins", &T::pins, kTextsMax),
        list(4, "image_builds", &T::image_builds, kImageBuildsMax));
MESSAGE(rpc::Preflights, "start_checks", list(1, "items", &T::items, rpc::kPreflightsMax));
MESSAGE(rpc::PreflightResult,
        "start_checked",
        field(1, "workload", &T::workload, Name{}),
        field(2, "revision", &T::revision),
        field(3, "failure", &T::failure, Text{kLabelBytesMax}),
        field(4, "waits", &T::waits),
        field(5, "unit_runs", &T::unit_runs));
MESSAGE(rpc::NodeHealth,
        "node_health",
        list(1, "conditions", &T::conditions, kConditionsMax),
        list(2, "checked", &T::checked, rpc::kPreflightsMax),
        field(3, "blocked", &T::blocked, Text{kLabelBytesMax}),
        field(4, "downloads", &T::downloads, kDownloadsText),
        list(5, "components", &T::components, kComponentsMax),
        field(6, "is_starting", &T::is_starting));

MESSAGE(rpc::Heartbeat,
        "heartbeat",
        field(1, "sequence", &T::sequence),
        field(2, "sent_at_ns", &T::sent_at_ns, kBootNs),
        field(3, "applied", &T::applied),
        field(4, "disk_failing", &T::disk_failing),
        field(5, "clock_ms", &T::clock),
        list(6, "leases", &T::leases, kInstancesMax),
        field(7, "health", &T::health, Optional{}),
        field(8, "slack_ms", &T::slack_ms));

MESSAGE(rpc::HeartbeatAck,
        "heartbeat_ack",
        field(1, "sequence", &T::sequence),
        field(2, "sent_at_ns", &T::sent_at_ns, kBootNs),
        field(3, "epoch", &T::epoch),
        field(4, "lease_ms", &T::lease_ms),
        field(5, "clock_ms", &T::clock),
        list(6, "leases", &T::leases, kInstancesMax),
        field(7, "slack_ms", &T::slack_ms),
        field(8, "reconnect_ms", &T::reconnect_ms));

MESSAGE(rpc::StatusReport, "status_report", list(1, "statuses", &T::statuses, kInstancesMax));

MESSAGE(rpc::LeasePeer,
        "lease_peer",
        field(1, "instance", &T::instance),
        field(2, "gossip", &T::gossip, Optional{}));

MESSAGE(rpc::Assignment,
        "assignment",
        field(1, "instance", &T::instance),
        field(2, "token", &T::token),
        field(3, "revision", &T::revision),
        field(4, "wanted", &T::wanted),
        field(5, "spec", &T::spec, Required{}),
        field(6, "active", &T::active),
        field(7, "unmanaged", &T::unmanaged),
        list(8, "members", &T::members, kTextsMax, Text{kHostBytesMax}),
        list(9, "pins", &T::pins, kTextsMax),
        field(10, "turn", &T::turn),
        field(11, "files_seen", &T::files_seen, Fixed{}),
        field(12, "spec_of", &T::spec_of),
        list(13, "peers", &T::peers, rpc::kLeasePeersMax),
        field(14, "active_token", &T::active_token),
        field(15, "newest_peer", &T::newest_peer),
        field(16, "released", &T::released),
        field(17, "index", &T::index),
        field(18, "peer_list", &T::peer_list),
        field(19, "address", &T::address, Text{kHostBytesMax}),
        field(20, "stopped_serving_at_ms", &T::stopped_serving_at),
        field(21, "spec_digest", &T::spec_digest, Fixed{}),
        field(22, "owes_release", &T::owes_release),
        field(23, "permit", &T::permit, ZeroBased{}),
        field(24, "is_release_waived", &T::is_release_waived),
        list(25, "image_builds", &T::image_builds, kImageBuildsMax),
        field(26, "owes_demote", &T::owes_demote),
        field(27, "broken_starts", &T::broken_starts),
        field(28, "fencing", &T::fencing, Optional{}),
        field(29, "first_served_at_ms", &T::first_served_at),
        list(30, "gaps", &T::gaps, kGapsMax),
        field(31, "was_found_running", &T::was_found_running));

// An assignment as an agent stores it. The format version is passed in place of a key (kKey).
struct StoredAssignment {};
MESSAGE(StoredAssignment,
        "stored_assignment",
        field(1, "version", kKey, Version{kFormatVersion}),
        field(2, "assignment", kWholeValue, Required{}));

MESSAGE(Prefetch,
        "prefetch",
        list(1, "artifacts", &T::artifacts, kTextsMax),
        field(2, "image", &T::image, Text{kLabelBytesMax}),
        field(3, "image_pull_secret", &T::image_pull_secret, Text{kLabelBytesMax}),
        list(4, "image_builds", &T::image_builds, kImageBuildsMax));

MESSAGE(rpc::RemovedAssignment, "removed_assignment", field(1, "instance", &T::instance));

MESSAGE(rpc::ExclusiveUnit,
        "exclusive_unit",
        field(1, "unit", &T::unit, Text{kLabelBytesMax}),
        field(2, "workload", &T::workload, Name{}),
        field(3, "applied_at_ms", &T::applied_at),
        field(4, "unmanaged", &T::unmanaged));

MESSAGE(rpc::Assignments,
        "assignments",
        field(1, "epoch", &T::epoch),
        list(2, "items", &T::items, kInstancesMax),
        list(3, "images", &T::images, kTextsMax, Text{kLabelBytesMax}),
        list(4, "prefetches", &T::prefetches, kTextsMax),
        list(5, "download_secrets", &T::download_secrets, kTextsMax),
        field(6, "partial", &T::partial),
        list(7, "removed", &T::removed, kInstancesMax),
        list(8, "certificates", &T::certificates, kTextsMax),
        list(9, "exclusive_units", &T::exclusive_units, kInstancesMax));

MESSAGE(rpc::WitnessTarget,
        "witness_target",
        field(1, "node", &T::node, Name{}),
        field(2, "gossip", &T::gossip, Optional{}),
        field(3, "over_tcp", &T::over_tcp));

MESSAGE(rpc::WitnessRequest,
        "witness_request",
        field(1, "id", &T::id),
        list(2, "targets", &T::targets, rpc::kWitnessTargetsMax));

MESSAGE(rpc::WitnessReport,
        "witness_report",
        field(1, "id", &T::id),
        list(2, "reached", &T::reached, rpc::kWitnessTargetsMax, Name{}),
        list(3, "missed", &T::missed, rpc::kWitnessTargetsMax, Name{}));

// --- requests that are forwarded for clients ---

MESSAGE(rpc::Write,
        "write",
        field(1, "id", &T::id),
        field(2, "command", &T::command, Required{}),
        field(3, "authorization", &T::authorization, Text{kLabelBytesMax}));

MESSAGE(rpc::WriteReply,
        "write_reply",
        field(1, "id", &T::id),
        field(2, "ok", &T::ok),
        field(3, "error", &T::error, RequiredUnless<rpc::WriteReply>{&T::ok}),
        group(&T::outcome,
              field(4, "text", &Outcome::text, Text{kOutcomeBytesMax}),
              field(5, "index", &Outcome::index),
              field(6, "token", &Outcome::token),
              field(7, "repeated", &Outcome::repeated),
              field(8, "unchanged", &Outcome::changed, Inverted{})));

MESSAGE(rpc::Read,
        "read",
        field(1, "id", &T::id),
        field(2, "path", &T::path, Text{kTextBytesMax}),
        field(3, "query", &T::query, Text{kTextBytesMax}),
        field(4, "authorization", &T::authorization, Text{kLabelBytesMax}));

MESSAGE(rpc::ReadReply,
        "read_reply",
        field(1, "id", &T::id),
        field(2, "status", &T::status, Range{100, 599}),
        field(3, "body", &T::body, kWholeFrame));

MESSAGE(rpc::ChangeMasters,
        "change_masters",
        field(1, "id", &T::id),
        field(2, "change", &T::change),
        field(3, "master", &T::master, NameOrNone{}),
        field(4, "authorization", &T::authorization, Text{kLabelBytesMax}));

// --- cluster facts that every agent needs, and identities ---

MESSAGE(rpc::ApiToken,
        "api_token",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "sha256", &T::sha256, Text{kLabelBytesMax}),
        field(3, "role", &T::role, Text{kLabelBytesMax}),
        field(4, "expires_ms", &T::expires, Zigzag{}),
        field(5, "check", &T::check, NameOrNone{}));

MESSAGE(rpc::GossipSecret,
        "gossip_secret",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "secret", &T::secret, Text{kLabelBytesMax}));

MESSAGE(rpc::Facts,
        "facts",
        field(1, "revision", &T::revision),
        field(2, "cluster_id", &T::cluster_id, Text{kLabelBytesMax}),
        list(3, "masters", &T::masters, rpc::kMastersMax),
        field(4, "authorities", &T::authorities, Text{kBundleBytesMax}),
        list(5, "revoked", &T::revoked, kTextsMax, Text{kArgumentBytesMax}),
        list(6, "tokens", &T::tokens, kTextsMax),
        field(7, "keys_revision", &T::keys_revision),
        list(8, "gossip_keys", &T::gossip_keys, kServersMax),
        list(9, "ping_tokens", &T::ping_tokens, kTextsMax));

MESSAGE(rpc::FactsInstalled,
        "facts_installed",
        field(1, "revision", &T::revision),
        field(2, "keys_revision", &T::keys_revision),
        field(3, "authorities_sha256", &T::authorities_sha256, Text{kLabelBytesMax}),
        field(4, "serial", &T::serial, Text{kLabelBytesMax}),
        field(5, "refused", &T::refused, Text{kTextBytesMax}));

MESSAGE(rpc::Join,
        "join",
        field(1, "id", &T::id),
        field(2, "request", &T::request, Text{kTextBytesMax}),
        field(3, "from", &T::from, Text{kLabelBytesMax}));

MESSAGE(rpc::Renew,
        "renew",
        field(1, "id", &T::id),
        field(2, "request", &T::request, Text{kTextBytesMax}),
        field(3, "host", &T::host, Text{kLabelBytesMax}),
        field(4, "clock_ms", &T::clock));

MESSAGE(rpc::Rotate,
        "rotate",
        field(1, "id", &T::id),
        field(2, "rotation", &T::rotation),
        field(3, "authorization", &T::authorization, Text{kLabelBytesMax}));

MESSAGE(rpc::CertifyUser,
        "certify_user",
        field(1, "id", &T::id),
        field(2, "request", &T::request, Text{kTextBytesMax}),
        field(3, "name", &T::name, Name{}),
        field(4, "role", &T::role),
        field(5, "life_ms", &T::life_ms),
        field(6, "by", &T::by, Optional{}),
        field(7, "authorization", &T::authorization, Text{kLabelBytesMax}));

// --- alert rules and their results ---

MESSAGE(rpc::AlertRules, "alert_rules", field(1, "text", &T::text, Text{kBundleBytesMax}));

MESSAGE(rpc::NodeAlerts,
        "node_alerts",
        field(1, "whole", &T::whole),
        list(2, "firing", &T::firing, kAlertsOfNodeMax),
        list(3, "ended", &T::ended, kAlertsOfNodeMax, Text{kLabelBytesMax}));

MESSAGE(rpc::IdleRule,
        "idle_rule",
        field(1, "index", &T::index),
        field(2, "why", &T::why, Text{kLabelBytesMax}),
        field(3, "stage", &T::stage));
MESSAGE(rpc::IdleRules,
        "idle_rules",
        field(1, "rules", &T::rules, Fixed{}),
        list(2, "items", &T::items, kAlertsOfNodeMax));

MESSAGE(rpc::MasterWatch,
        "master_watch",
        field(1, "config", &T::config, Text{rpc::kMasterWatchBytesMax}),
        field(2, "zone", &T::zone, Text{kLabelBytesMax}),
        field(3, "silenced_until_ms", &T::silenced_until),
        field(4, "in_maintenance", &T::in_maintenance),
        field(5, "is_stopping", &T::is_stopping),
        field(6, "external_url", &T::external_url, Text{kTextBytesMax}),
        pairs(7, "secrets", &T::secrets));

// --- services ---

ENUMERATORS(EndpointState, Ready, Starting, NotReady, Backoff, Stopping, Standby, NodeFailed);

MESSAGE(Endpoint,
        "endpoint",
        field(1, "key", kKey),
        field(2, "workload", &T::workload, Name{}),
        field(3, "node", &T::node, NameOrNone{}),
        field(4, "address", &T::address, Required{}),
        field(5, "weight", &T::weight, kWeight),
        field(6, "state", &T::state, ZeroBased{}),
        field(7, "return_within_ms", &T::return_within_ms),
        list(8, "ports", &T::ports, kTextsMax),
        field(9, "index", &T::index),
        field(10, "registered", &T::registered),
        field(11, "timed_out", &T::timed_out));

MESSAGE(WorkloadTags,
        "workload_tags",
        field(1, "workload", &T::workload, Name{}),
        field(2, "tags", &T::tags, kPackedTexts),
        field(3, "meta", &T::meta, kPackedTexts));

MESSAGE(ServiceSettings,
        "service_terms",
        field(1, "port", &T::port),
        field(2, "address_number", &T::address_number),
        field(3, "address_port", &T::address_port),
        field(4, "balance", &T::balance, ZeroBased{}),
        field(5, "protocol", &T::protocol, ZeroBased{}),
        field(6, "slow_start_ns", &T::slow_start),
        list(7, "routes", &T::routes, kTextsMax),
        field(8, "sticky", &T::sticky, ZeroBased{}),
        field(9, "tls", &T::tls),
        field(10, "listen", &T::listen),
        field(11, "publish_not_ready", &T::publish_not_ready),
        list(12, "ports", &T::ports, kTextsMax),
        list(13, "tagged", &T::tagged, kClusterWorkloadsMax),
        field(14, "outlier_threshold", &T::outlier_threshold, Optional{}),
        field(15, "stop_grace_ns", &T::stop_grace));

MESSAGE(Service,
        "service",
        field(1, "key", kKey, Name{}),
        field(2, "terms", &T::terms, Optional{}),
        entries(3, "endpoints", &T::endpoints, kPlacementRecordsMax));

MESSAGE(GoneEndpoint,
        "gone_endpoint",
        field(1, "service", &T::service, Name{}),
        field(2, "id", &T::id));

MESSAGE(ServiceUpdate,
        "service_news",
        field(1, "whole", &T::whole),
        entries(2, "changed", &T::changed, 2 * kClusterWorkloadsMax),
        list(3, "gone", &T::gone, kPlacementRecordsMax),
        list(4, "ended", &T::ended, 2 * kClusterWorkloadsMax, Name{}));

MESSAGE(rpc::Dismissal, "dismissal", field(1, "why", &T::why, Text{kTextBytesMax}));

MESSAGE(rpc::AddressHolder,
        "address_holder",
        field(1, "ip", &T::ip, Text{kHostBytesMax}),
        field(2, "node", &T::node, Name{}),
        field(3, "held_for_ns", &T::held_for),
        field(4, "has_moved", &T::has_moved));
MESSAGE(rpc::AddressHolders, "address_holders", list(1, "items", &T::items, kPlacementRecordsMax));

inline constexpr auto kFrameNumbers = numbers_of(static_cast<const rpc::Frame*>(nullptr),
                                                 as<rpc::Heartbeat>(1),
                                                 as<rpc::HeartbeatAck>(2),
                                                 as<rpc::Consensus>(3),
                                                 as<rpc::StatusReport>(4),
                                                 as<rpc::Assignments>(5),
                                                 as<rpc::Hello>(6),
                                                 as<rpc::HelloReply>(7),
                                                 as<rpc::Register>(8),
                                                 as<rpc::Write>(9),
                                                 as<rpc::WriteReply>(10),
                                                 as<rpc::Read>(11),
                                                 as<rpc::ReadReply>(12),
                                                 as<rpc::ChangeMasters>(13),
                                                 as<rpc::Facts>(14),
                                                 as<rpc::FactsInstalled>(15),
                                                 as<rpc::Join>(16),
                                                 as<rpc::Renew>(17),
                                                 as<rpc::Rotate>(18),
                                                 as<rpc::CertifyUser>(19),
                                                 as<ShutdownNotice>(20),
                                                 as<rpc::AlertRules>(21),
                                                 as<rpc::NodeAlerts>(22),
                                                 as<ServiceUpdate>(23),
                                                 as<ConfigUpdate>(24),
                                                 as<AgentsConfig>(25),
                                                 as<AgentsReport>(26),
                                                 as<SamplesWanted>(27),
                                                 as<Readings>(28),
                                                 as<rpc::Dismissal>(29),
                                                 as<rpc::Preflights>(30),
                                                 as<CheckOrders>(31),
                                                 as<CheckReports>(32),
                                                 as<rpc::IdleRules>(33),
                                                 as<NodeUpdate>(40),
                                                 as<rpc::WitnessRequest>(41),
                                                 as<rpc::WitnessReport>(42),
                                                 as<rpc::AddressHolders>(43),
                                                 as<TrafficReport>(44),
                                                 as<Exclusions>(45),
                                                 as<ReachOrders>(46),
                                                 as<ReachSeries>(47),
                                                 as<ReachResults>(48),
                                                 as<DrainRequests>(49),
                                                 as<DrainQuestions>(50),
                                                 as<DrainAnswers>(51),
                                                 as<DrainsDone>(52),
                                                 as<rpc::MasterWatch>(53));
MESSAGE(rpc::Frame, "frame", one_of("body", kWholeValue, kFrameNumbers));

}  // namespace muster::protobuf
