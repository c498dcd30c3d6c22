// The encoding of a workload's spec: field lists (base/wire/fields.h) for its messages in
// base/wire/wire.proto.
#pragma once

#include "base/ids.h"
#include "base/model/image_build.h"
#include "base/model/workload.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

inline constexpr Range kThreshold{1, 1'000'000};
inline constexpr Range kWeight{1, kWeightMax};
inline constexpr FormerDefault kStopGrace{kFormerStopGrace.count(), kFormerStopGrace.count() + 1};
inline constexpr FormerDefault kRetries{kFormerRetries, 0x8000'0000 + kFormerRetries};

ENUMERATORS(ProbeKind, Http, Tcp, Exec, Grpc, Tls, Icmp, Dns, Unit, Process, File, Heartbeat);
ENUMERATORS(Switch, Default, On, Off);
ENUMERATORS(RestartWhen, Always, OnFailure, Never);
ENUMERATORS(OnReturn, KeepReplacement, KeepOriginal, BestScore, LongestRunning);
ENUMERATORS(WithoutQuorum, Stay, Release, Takeover);
ENUMERATORS(Strategy, Spread, Binpack);
ENUMERATORS(DataKind, None, Local, Shared);
ENUMERATORS(Balance, RoundRobin, LeastConnections, IpHash);
ENUMERATORS(HttpVersion, Http1, Http2);
ENUMERATORS(RouteProtocol, OfService, Http1, Http2);
ENUMERATORS(KillMode, ControlGroup, Mixed);
ENUMERATORS(Sticky, None, Cookie);
ENUMERATORS(FileSource, Config, Template, Secret);
ENUMERATORS(Reaction, Restart, None, Signal);

MESSAGE(Address, "address", field(1, "host", &T::host, Host{}), field(2, "port", &T::port));

MESSAGE(ProbeOptions,
        "probe_options",
        field(1, "method", &T::method, Text{kLabelBytesMax}),
        field(2, "payload", &T::payload, Text{kTextBytesMax}),
        field(3, "payload_secret", &T::payload_secret, NameOrNone{}),
        pairs(4, "secret_headers", &T::secret_headers, kLabelBytesMax),
        list(5, "status", &T::status, kTextsMax, Text{kLabelBytesMax}),
        field(6, "follow_redirects", &T::follow_redirects, ZeroBased{}),
        field(7, "pattern", &T::pattern, Text{kTextBytesMax}),
        field(8, "forbidden_pattern", &T::forbidden_pattern, Text{kTextBytesMax}),
        field(9, "warn_time_ns", &T::warn_time),
        field(10, "max_time_ns", &T::max_time),
        field(11, "tls", &T::tls),
        field(12, "starttls", &T::starttls, Text{kLabelBytesMax}),
        field(13, "verify_certificate", &T::verify_certificate, ZeroBased{}),
        field(14, "ca_file", &T::ca_file, Text{kTextBytesMax}),
        field(15, "server_name", &T::server_name, Text{kHostBytesMax}),
        field(16, "warn_days", &T::warn_days),
        field(17, "fail_days", &T::fail_days),
        field(18, "packets", &T::packets),
        field(19, "min_replies_percent", &T::min_replies_percent),
        field(20, "name", &T::name, Text{kLabelBytesMax}),
        field(21, "record_type", &T::record_type, Text{kLabelBytesMax}),
        field(22, "over_tcp", &T::over_tcp),
        field(23, "file", &T::file, Text{kTextBytesMax}),
        field(24, "max_cpu_percent", &T::max_cpu_percent),
        field(25, "min_bytes", &T::min_bytes),
        field(26, "max_bytes", &T::max_bytes),
        field(27, "max_age_ns", &T::max_age),
        list(28, "json_assertions", &T::json_assertions, kTextsMax, Text{kTextBytesMax}),
        list(29, "header_assertions", &T::header_assertions, kTextsMax, Text{kTextBytesMax}),
        field(30, "client_certificate", &T::client_certificate, NameOrNone{}),
        field(31, "proxy", &T::proxy, Text{kTextBytesMax}),
        field(32, "proxy_secret", &T::proxy_secret, NameOrNone{}),
        field(33, "ip_family", &T::ip_family, Text{kLabelBytesMax}),
        field(34, "schedule", &T::schedule, Text{kTextBytesMax}),
        field(35, "time_zone", &T::time_zone, Text{kLabelBytesMax}));

MESSAGE(ProbeSpec,
        "probe",
        field(1, "kind", &T::kind),
        field(2, "host", &T::host, Text{kHostBytesMax}),
        field(3, "port", &T::port),
        field(4, "path", &T::path, Text{kTextBytesMax}),
        field(5, "scheme", &T::scheme, Text{kLabelBytesMax}),
        pairs(6, "headers", &T::headers, kTextBytesMax),
        list(7, "command", &T::command, kTextsMax, Text{kArgumentBytesMax}),
        field(8, "initial_delay_ns", &T::initial_delay),
        field(9, "period_ns", &T::period),
        field(10, "timeout_ns", &T::timeout),
        field(11, "success_threshold", &T::success_threshold, kThreshold),
        field(12, "failure_threshold", &T::failure_threshold, kThreshold),
        field(13, "service", &T::service, Text{kTextBytesMax}),
        field(14, "termination_grace_ns", &T::termination_grace),
        field(15, "options", &T::options));

MESSAGE(RestartSpec,
        "restart",
        field(1, "when", &T::when),
        field(2, "initial_ns", &T::initial),
        field(3, "cap_ns", &T::cap),
        field(4, "attempts", &T::attempts),
        field(5, "interval_ns", &T::interval),
        field(6, "moves", &T::moves),
        field(7, "immediate", &T::immediate, ZeroBased{}),
        field(8, "not_elsewhere", &T::elsewhere, Inverted{}));

MESSAGE(Resources,
        "resources",
        field(1, "cpu_millis", &T::cpu_millis),
        field(2, "memory_bytes", &T::memory_bytes));

MESSAGE(Limits,
        "limits",
        field(1, "cpu_millis", &T::cpu_millis),
        field(2, "memory_bytes", &T::memory_bytes),
        field(3, "pids", &T::pids));

MESSAGE(Constraint,
        "constraint",
        field(1, "label", &T::label, Text{kLabelBytesMax}),
        field(2, "equal", &T::equal),
        field(3, "value", &T::value, Text{kTextBytesMax}));

MESSAGE(FloatingAddress,
        "floating_address",
        field(1, "ip", &T::ip, Text{kHostBytesMax}),
        field(2, "interface", &T::interface, Text{kHostBytesMax}));

MESSAGE(GroupSpec,
        "group",
        field(1, "standbys", &T::standbys),
        list(2, "promote", &T::promote, kTextsMax, Text{kArgumentBytesMax}),
        list(3, "demote", &T::demote, kTextsMax, Text{kArgumentBytesMax}),
        list(4, "check", &T::check, kTextsMax, Text{kArgumentBytesMax}),
        field(5, "timeout_ns", &T::timeout),
        field(6, "prefer", &T::prefer, NameOrNone{}),
        field(7, "failback", &T::failback));

MESSAGE(NamedPort, "named_port", field(1, "name", &T::name, Name{}), field(2, "port", &T::port));

MESSAGE(RouteOptions,
        "route_options",
        field(1, "redirect_to_https", &T::redirect_to_https),
        field(2, "rewrite", &T::rewrite, Text{kLabelBytesMax}),
        pairs(3, "request_headers", &T::request_headers, kTextBytesMax),
        pairs(4, "response_headers", &T::response_headers, kTextBytesMax),
        field(5, "timeout_ns", &T::timeout),
        list(6, "allow", &T::allow, kTextsMax, Text{kHostBytesMax}),
        field(7, "port", &T::port, NameOrNone{}),
        field(8, "protocol", &T::protocol, ZeroBased{}),
        field(9, "certificate", &T::certificate, NameOrNone{}));

MESSAGE(BackendTls,
        "backend_tls",
        field(1, "server_name", &T::server_name, Text{kHostBytesMax}),
        field(2, "ca", &T::ca, Text{kTextBytesMax}),
        field(3, "verify", &T::verify));

MESSAGE(HttpRoute,
        "http_route",
        field(1, "host", &T::host, Text{kHostBytesMax}),
        field(2, "path", &T::path, Text{kLabelBytesMax}),
        field(3, "options", &T::options, Optional{}));

MESSAGE(Threshold, "threshold", field(1, "percent", &T::percent), field(2, "is_off", &T::is_off));
MESSAGE(ServiceSpec,
        "service_spec",
        field(1, "name", &T::name, NameOrNone{}),
        field(2, "weight", &T::weight, kWeight),
        field(3, "balance", &T::balance, ZeroBased{}),
        field(4, "address", &T::address),
        field(5, "port", &T::port),
        list(6, "routes", &T::routes, kTextsMax),
        field(7, "protocol", &T::protocol, ZeroBased{}),
        field(8, "slow_start_ns", &T::slow_start),
        field(9, "drain_ns", &T::drain),
        field(10, "sticky", &T::sticky, ZeroBased{}),
        field(11, "tls", &T::tls),
        field(12, "listen", &T::listen),
        field(13, "publish_not_ready", &T::publish_not_ready),
        list(14, "ports", &T::ports, kTextsMax),
        list(15, "tags", &T::tags, kTextsMax, Text{kTextBytesMax}),
        field(16, "outlier_threshold", &T::outlier_threshold, Optional{}),
        field(17, "loss_threshold", &T::loss_threshold, Optional{}));

MESSAGE(FileSpec,
        "file_spec",
        field(1, "key", kKey, Text{kLabelBytesMax}),
        field(2, "source", &T::source, ZeroBased{}),
        field(3, "from", &T::from, Text{kLabelBytesMax}),
        field(4, "mode", &T::mode),
        field(5, "allow_empty", &T::allow_empty));
MESSAGE(OnFileChange,
        "on_file_change",
        field(1, "reaction", &T::reaction, ZeroBased{}),
        field(2, "signal", &T::signal, Text{kLabelBytesMax}));

ENUMERATORS(MeasureKind, Cpu, Memory, Metric, Prometheus, Traffic);
ENUMERATORS(Promotion, Auto, Manual);
ENUMERATORS(OnFailure, Revert, Pause);
ENUMERATORS(Overlap, Forbid, Allow, Replace);
MESSAGE(Portion, "portion", field(1, "value", &T::value), field(2, "percent", &T::percent));
MESSAGE(Measure,
        "measure",
        field(1, "kind", &T::kind, ZeroBased{}),
        field(2, "query", &T::query, Text{kTextBytesMax}),
        field(3, "place", &T::place, Text{kTextBytesMax}),
        field(4, "port", &T::port));
MESSAGE(Gate,
        "gate",
        field(1, "measure", &T::measure, Required{}),
        field(2, "min", &T::min),
        field(3, "max", &T::max));
MESSAGE(UpdateSpec,
        "update_spec",
        field(1, "canary", &T::canary),
        field(2, "promote", &T::promote, ZeroBased{}),
        field(3, "max_surge", &T::max_surge, Required{}),
        field(4, "max_unavailable", &T::max_unavailable),
        field(5, "min_ready_ns", &T::min_ready),
        field(6, "deadline_ns", &T::deadline),
        field(7, "on_failure", &T::on_failure, ZeroBased{}),
        list(8, "gates", &T::gates, kTextsMax),
        field(9, "make_room", &T::make_room),
        field(10, "error_threshold", &T::error_threshold, Optional{}));
MESSAGE(ScaleTarget,
        "scale_target",
        field(1, "measure", &T::measure, Required{}),
        field(2, "target", &T::target));
MESSAGE(ScaleSpec,
        "scale_spec",
        field(1, "min", &T::min),
        field(2, "max", &T::max),
        list(3, "metrics", &T::metrics, kTextsMax));
MESSAGE(JobSpec,
        "job_spec",
        field(1, "schedule", &T::schedule, Text{kLabelBytesMax}),
        field(2, "time_zone", &T::time_zone, Text{kLabelBytesMax}),
        field(3, "overlap", &T::overlap, ZeroBased{}),
        field(4, "starting_deadline_ns", &T::starting_deadline),
        field(5, "timeout_ns", &T::timeout),
        field(6, "retries", &T::retries, kRetries),
        field(7, "parallel", &T::parallel));
MESSAGE(Toleration,
        "toleration",
        field(1, "key", &T::key, Text{kLabelBytesMax}),
        field(2, "value", &T::value, Text{kLabelBytesMax}),
        field(3, "effect", &T::effect, Text{kLabelBytesMax}));

MESSAGE(Artifact,
        "artifact",
        field(1, "url", &T::url, Text{kTextBytesMax}),
        field(2, "sha256", &T::sha256, Text{kLabelBytesMax}),
        field(3, "unpack", &T::unpack),
        pairs(4, "headers", &T::headers),
        pairs(5, "secret_headers", &T::secret_headers, kLabelBytesMax));

MESSAGE(WorkloadSpec,
        "workload_spec",
        field(1, "name", &T::name, Name{}),
        field(2, "replicas", &T::replicas),
        field(3, "on_every_node", &T::on_every_node),
        field(4, "driver", &T::driver, Text{kLabelBytesMax}),
        list(5, "command", &T::command, kTextsMax, Text{kArgumentBytesMax}),
        pairs(6, "env", &T::env),
        field(7, "user", &T::user, Text{kLabelBytesMax}),
        field(8, "working_dir", &T::working_dir, Text{kTextBytesMax}),
        field(9, "port", &T::port),
        field(10, "resources", &T::resources, Optional{}),
        pairs(11, "labels", &T::labels),
        list(12, "constraints", &T::constraints, kTextsMax),
        field(13, "restart", &T::restart, Required{}),
        field(14, "liveness", &T::liveness),
        field(15, "readiness", &T::readiness),
        field(16, "stop_grace_ns", &T::stop_grace, kStopGrace),
        field(17, "startup", &T::startup),
        field(18, "limits", &T::limits, Optional{}),
        list(19, "post_start", &T::post_start, kTextsMax, Text{kArgumentBytesMax}),
        list(20, "pre_stop", &T::pre_stop, kTextsMax, Text{kArgumentBytesMax}),
        field(21, "unit", &T::unit, Text{kLabelBytesMax}),
        field(22, "dynamic_user", &T::dynamic_user),
        field(23, "delegate", &T::delegate),
        field(24, "image", &T::image, Text{kLabelBytesMax}),
        list(25, "ports", &T::ports, kTextsMax, Text{kLabelBytesMax}),
        list(26, "volumes", &T::volumes, kTextsMax, Text{kTextBytesMax}),
        field(27, "prefetch", &T::prefetch),
        field(28, "exclusive", &T::exclusive),
        field(29, "lease_ns", &T::lease),
        field(30, "floating_address", &T::floating_address),
        field(31, "group", &T::group),
        field(32, "on_return", &T::on_return, ZeroBased{}),
        field(33, "priority", &T::priority),
        field(34, "strategy", &T::strategy, ZeroBased{}),
        list(35, "affinity", &T::affinity, kTextsMax),
        list(36, "anti_affinity", &T::anti_affinity, kTextsMax, Name{}),
        list(37, "host_volumes", &T::host_volumes, kTextsMax, Name{}),
        list(38, "after", &T::after, kTextsMax, Name{}),
        field(39, "service", &T::service),
        field(40, "auto_port", &T::auto_port),
        list(41, "external", &T::external, kTextsMax),
        list(42, "uses", &T::uses, kTextsMax, Name{}),
        entries(43, "files", &T::files, kTextsMax),
        pairs(44, "secret_env", &T::secret_env, kLabelBytesMax),
        field(45, "on_file_change", &T::on_file_change, Optional{}),
        field(46, "update", &T::update),
        field(47, "scale", &T::scale),
        field(48, "job", &T::job),
        list(49, "tolerations", &T::tolerations, kTextsMax),
        field(50, "max_pause_ns", &T::max_pause),
        field(51, "never_pauses", &T::never_pauses),
        list(52, "more_addresses", &T::more_addresses, kTextsMax),
        field(53, "without_quorum", &T::without_quorum, ZeroBased{}),
        list(54, "on_acquire", &T::on_acquire, kTextsMax, Text{kArgumentBytesMax}),
        list(55, "on_release", &T::on_release, kTextsMax, Text{kArgumentBytesMax}),
        list(56, "artifacts", &T::artifacts, kTextsMax),
        field(57, "image_pull_secret", &T::image_pull_secret, Text{kLabelBytesMax}),
        list(58, "named_ports", &T::named_ports, kTextsMax),
        list(59, "validate_files", &T::validate_files, kTextsMax, Text{kArgumentBytesMax}),
        field(60, "stop_signal", &T::stop_signal, Text{kLabelBytesMax}),
        field(61, "kill_mode", &T::kill_mode, ZeroBased{}),
        pairs(62, "template_env", &T::template_env),
        field(63, "public_name", &T::public_name, Text{kLabelBytesMax}),
        field(64, "await_release", &T::await_release),
        field(65, "data", &T::data));

MESSAGE(ImageBuild,
        "image_build",
        field(1, "machine", &T::machine, Text{kHostBytesMax}),
        field(2, "id", &T::id, Text{kHostBytesMax}),
        field(3, "digest", &T::digest, Text{kHostBytesMax}),
        field(4, "has_volumes", &T::has_volumes));
MESSAGE(RevisionBuild,
        "revision_build",
        field(1, "revision", &T::revision),
        field(2, "build", &T::build, Required{}));

}  // namespace muster::protobuf
