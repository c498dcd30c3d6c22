#include "agent/config/setting_table.h"

#include <chrono>
#include <initializer_list>

#include "health/membership/swim_profile.h"

// Each function below lists the members of its struct in a structured binding. A new member
// therefore causes a compile error here, as a reminder to add its row.
namespace muster::agent::setting_table {
namespace {

constexpr Reload kLive = Reload::Live;
constexpr Reload kRestart = Reload::Restart;
constexpr Scope kShared = Scope::Shared;
constexpr Scope kPerNode = Scope::PerNode;
constexpr Scope kSameOnAll = Scope::SameOnAllNodes;

Rows concatenated(std::initializer_list<Rows> parts) {
  Rows all;
  for (const Rows& part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

Rows rows_of(NodeConfig& config) {
  auto& [name, zone, labels, address, return_within, busy_percent, volumes] = config;
  return {
      {"node.name", Name{&name}, kRestart, Scope::DescribesNode},
      {"node.zone", Text{&zone}, kRestart, Scope::DescribesNode},
      {"node.labels", TextMap{&labels}, kRestart, Scope::DescribesNode},
      {"node.address", Host{&address}, kRestart, Scope::DescribesNode},
      {"node.return_within", Time{&return_within}, kLive, Scope::DescribesNode},
      {"node.busy_percent", Count{&busy_percent, 0, 100}, kLive, Scope::DescribesNode},
      {"node.volumes", TextMap{&volumes}, kRestart, Scope::DescribesNode},
  };
}

Rows rows_of(ListenConfig& config) {
  auto& [address, gossip_port, rpc_port, http_port] = config;
  return {
      {"listen.address", Host{&address}, kRestart, kPerNode},
      {"listen.gossip_port", Port{&gossip_port}, kRestart, kPerNode},
      {"listen.rpc_port", Port{&rpc_port}, kRestart, kPerNode},
      {"listen.http_port", Port{&http_port}, kRestart, kPerNode},
  };
}

Rows rows_of(IdentityConfig& config) {
  auto& [dir, certificate_life] = config;
  return {
      {"identity.dir", Text{&dir}, kRestart, kPerNode},
      {"identity.certificate_life", Time{&certificate_life}, kRestart, kPerNode},
  };
}

Rows rows_of(Resources& config) {
  auto& [cpu_millis, memory_bytes] = config;
  return {
      {"resources.cpu", Cpu{&cpu_millis}, kRestart, kPerNode},
      {"resources.memory", Size{&memory_bytes}, kRestart, kPerNode},
  };
}

Rows rows_of(MembershipConfig& config) {
  using std::chrono::hours;
  using std::chrono::milliseconds;
  using std::chrono::minutes;
  using std::chrono::seconds;
  using Swim = health::SwimOptions;
  auto& [profile, swim, forget_after] = config;
  const Swim preset = health::swim_profile(profile).value_or(Swim{});
  const auto time = [&](std::string_view key, Duration Swim::*member, Duration min, Duration max) {
    return Row{key, ProfileOverride<Duration>{&(config.swim.*member), min, max, preset.*member},
               kRestart, kSameOnAll};
  };
  const auto number = [&](std::string_view key, int Swim::*member, int min, int max) {
    return Row{key, ProfileOverride<int>{&(config.swim.*member), min, max, preset.*member},
               kRestart, kSameOnAll};
  };
  return {
      {"membership.profile", Profile{&profile, &swim}, kRestart, kSameOnAll},
      time("membership.probe_interval", &Swim::probe_interval, milliseconds(20), minutes(1)),
      time("membership.probe_timeout", &Swim::probe_timeout, milliseconds(10), minutes(1)),
      number("membership.indirect_checks", &Swim::indirect_checks, 0, 16),
      number("membership.suspicion_mult", &Swim::suspicion_mult, 2, 20),
      number("membership.suspicion_max_mult", &Swim::suspicion_max_mult, 1, 20),
      time("membership.gossip_interval", &Swim::gossip_interval, milliseconds(10), seconds(10)),
      number("membership.gossip_fanout", &Swim::gossip_fanout, 1, 16),
      number("membership.retransmit_mult", &Swim::retransmit_mult, 1, 20),
      time("membership.push_pull_interval", &Swim::push_pull_interval, seconds(1), hours(1)),
      time("membership.reconnect_interval", &Swim::reconnect_interval, seconds(1), hours(1)),
      time("membership.join_retry", &Swim::join_retry, milliseconds(10), minutes(1)),
      time("membership.join_retry_max", &Swim::join_retry_max, milliseconds(10), minutes(10)),
      time("membership.tombstone", &Swim::tombstone, minutes(1), hours(24 * 30)),
      {"membership.forget_after", Time{&forget_after}, kLive, kSameOnAll},
  };
}

Rows rows_of(ConsensusConfig& config) {
  auto& [election_timeout, heartbeat_interval] = config;
  return {
      {"consensus.election_timeout", Time{&election_timeout}, kRestart, kSameOnAll},
      {"consensus.heartbeat_interval", Time{&heartbeat_interval}, kRestart, kSameOnAll},
  };
}

Rows rows_of(FailoverConfig& config) {
  constexpr std::uint32_t kMany = 1'000'000;
  auto& [brakes, coordinator_address, watchdog, decision_log_size] = config;
  auto& [percent, nodes, within, moves_per_minute, flaps, flaps_within] = brakes;
  return {
      {"failover.brake_percent", Count{&percent, 1, 100}, kLive, kSameOnAll},
      {"failover.brake_nodes", Count{&nodes, 1, kMany}, kLive, kSameOnAll},
      {"failover.brake_within", Time{&within}, kLive, kSameOnAll},
      {"failover.moves_per_minute", Count{&moves_per_minute, 0, kMany}, kLive, kSameOnAll},
      {"failover.flaps", Count{&flaps, 0, kSetbacksMax}, kLive, kSameOnAll},
      {"failover.flaps_within", Time{&flaps_within}, kLive, kSameOnAll},
      {"failover.decision_log_size", Size{&decision_log_size}, kLive, kSameOnAll},
      {"failover.coordinator_address", FloatingIp{&coordinator_address}, kRestart, kSameOnAll},
      {"failover.watchdog", Text{&watchdog}, kRestart, kSameOnAll},
  };
}

Rows rows_of(AlertsConfig& config) {
  auto& [receivers, group_wait, group_interval, repeat_interval, builtin_rules] = config;
  return {
      {"alerts.receivers", Receivers{&receivers}, kLive, Scope::Alerting},
      {"alerts.group_wait", Time{&group_wait}, kLive, Scope::Alerting},
      {"alerts.group_interval", Time{&group_interval}, kLive, Scope::Alerting},
      {"alerts.repeat_interval", Time{&repeat_interval}, kLive, Scope::Alerting},
      {"alerts.builtin_rules", Flag{&builtin_rules}, kLive, Scope::Alerting},
  };
}

Rows rows_of(ServicesConfig& config) {
  auto& [dns, mdns, range, router, consul, consul_write, status_page, status_title] = config;
  auto& [listen, domain, ttl, resolved, allow] = dns;
  auto& [http, https, metrics, certificates, trusted, connect_timeout, linger, default_certificate,
         max_header_size, access_log, resend] = router;
  return {
      {"dns.listen", HostPort{&listen, 8600}, kRestart, kPerNode},
      {"dns.domain", Domain{&domain}, kRestart, kPerNode},
      {"dns.ttl", Time{&ttl}, kRestart, kPerNode},
      {"dns.resolved", Flag{&resolved}, kRestart, kPerNode},
      {"dns.allow", Networks{&allow}, kRestart, kPerNode},
      {"discovery.mdns", Flag{&mdns}, kRestart, kPerNode},
      {"services.range", Network{&range}, kRestart, kSameOnAll},
      {"router.http", HostPort{&http, 80}, kRestart, kPerNode},
      {"router.https", HostPort{&https, 443}, kRestart, kPerNode},
      {"router.metrics", HostPort{&metrics, 8405}, kRestart, kPerNode},
      {"router.certificates", Text{&certificates}, kRestart, kPerNode},
      {"router.trusted", Networks{&trusted}, kRestart, kPerNode},
      {"router.connect_timeout", Time{&connect_timeout}, kRestart, kPerNode},
      {"router.linger", Time{&linger}, kRestart, kPerNode},
      {"router.default_certificate", Text{&default_certificate}, kRestart, kPerNode},
      {"router.max_header_size", Size{&max_header_size}, kRestart, kPerNode},
      {"router.access_log", Flag{&access_log}, kRestart, kPerNode},
      {"router.resend", Flag{&resend}, kRestart, kPerNode},
      {"consul.listen", HostPort{&consul, 8500}, kRestart, kPerNode},
      {"consul.write", Flag{&consul_write}, kRestart, kPerNode},
      {"status_page.listen", HostPort{&status_page, 7949}, kRestart, kPerNode},
      {"status_page.title", Text{&status_title}, kRestart, kPerNode},
  };
}

Rows rows_of(SnapshotsConfig& config) {
  auto& [interval, keep, dir, passphrase_file] = config;
  return {
      {"snapshots.dir", Text{&dir}, kRestart, kPerNode},
      {"snapshots.passphrase_file", Text{&passphrase_file}, kRestart, kPerNode},
      {"snapshots.interval", Time{&interval}, kLive, kShared},
      {"snapshots.keep", Count{&keep, 1, 10'000}, kLive, kShared},
  };
}

Rows rows_of(MetricsConfig& config) {
  auto& [listen, web_config, procfs, sysfs, rootfs, enable, disable, deadline, compat, arp,
         cpu_info, diskstats, mount_points_exclude, fs_types_exclude, netclass_ignored, netdev,
         netstat_fields, systemd, textfile_directory, vmstat_fields] = config;
  auto& [arp_include, arp_exclude] = arp;
  return {
      {"metrics.listen", HostPort{&listen, 9100}, kRestart, kPerNode},
      {"metrics.web_config", Text{&web_config}, kRestart, kPerNode},
      {"metrics.procfs", Text{&procfs}, kRestart, kPerNode},
      {"metrics.sysfs", Text{&sysfs}, kRestart, kPerNode},
      {"metrics.rootfs", Text{&rootfs}, kRestart, kPerNode},
      // Needs a restart, because a workload gets access to this directory only when it starts.
      {"metrics.textfile.directory", Text{&textfile_directory}, kRestart, kPerNode},
      {"metrics.enable", CollectorNames{&enable}, kLive, kShared},
      {"metrics.disable", CollectorNames{&disable}, kLive, kShared},
      {"metrics.deadline", Time{&deadline}, kLive, kShared},
      {"metrics.compat", Text{&compat}, kLive, kShared},
      {"metrics.arp.device_include", Pattern{&arp_include}, kLive, kShared},
      {"metrics.arp.device_exclude", Pattern{&arp_exclude}, kLive, kShared},
      {"metrics.cpu.info", Flag{&cpu_info}, kLive, kShared},
      {"metrics.diskstats.device_include", Pattern{&diskstats.include}, kLive, kShared},
      {"metrics.diskstats.device_exclude", Pattern{&diskstats.exclude}, kLive, kShared},
      {"metrics.filesystem.mount_points_exclude", Pattern{&mount_points_exclude}, kLive, kShared},
      {"metrics.filesystem.fs_types_exclude", Pattern{&fs_types_exclude}, kLive, kShared},
      {"metrics.netclass.ignored_devices", Pattern{&netclass_ignored}, kLive, kShared},
      {"metrics.netdev.device_include", Pattern{&netdev.include}, kLive, kShared},
      {"metrics.netdev.device_exclude", Pattern{&netdev.exclude}, kLive, kShared},
      {"metrics.netstat.fields", Pattern{&netstat_fields}, kLive, kShared},
      {"metrics.systemd.unit_include", Pattern{&systemd.include}, kLive, kShared},
      {"metrics.systemd.unit_exclude", Pattern{&systemd.exclude}, kLive, kShared},
      {"metrics.vmstat.fields", Pattern{&vmstat_fields}, kLive, kShared},
  };
}

Rows rows_of(PageOptions& config) {
  auto& [mode, url] = config;
  return {
      {"page.mode", Text{&mode}, kRestart, Scope::Local},
      {"page.url", Text{&url}, kRestart, Scope::Local},
  };
}

Rows rows_of(LogsConfig& config) {
  auto& [max_bytes, keep, keep_ended, max_ended_bytes] = config;
  return {
      {"logs.max_bytes", Size{&max_bytes}, kLive, kShared},
      {"logs.keep", Count{&keep, 1, 100}, kLive, kShared},
      {"logs.keep_ended", Time{&keep_ended}, kLive, kShared},
      {"logs.max_ended_bytes", Size{&max_ended_bytes}, kLive, kShared},
  };
}

Rows rows_of(collector::HistoryOptions& config) {
  auto& [interval, keep, downsample_after, max_bytes] = config;
  return {
      {"history.interval", Time{&interval}, kLive, kShared},
      {"history.keep", Time{&keep}, kLive, kShared},
      {"history.downsample_after", Time{&downsample_after}, kLive, kShared},
      {"history.max_bytes", Size{&max_bytes}, kLive, kShared},
  };
}

Rows rows_of(LogConfig& config) {
  auto& [level, format] = config;
  return {
      {"log.level", Text{&level}, kLive, kShared},
      {"log.format", Text{&format}, kLive, kShared},
  };
}

}  // namespace

Rows rows(Config& config) {
  // `written` is not a setting.
  auto& [cluster, node, data_dir, run_dir, listen, join, role, masters, identity, insecure,
         resources, gossip, secrets, membership, consensus, failover, alerts, services, snapshots,
         metrics, logs, podman, artifacts, history, log, page, leave_on_terminate, allow_workloads,
         allow_root_workloads, written] = config;
  auto& [gossip_keyring] = gossip;
  auto& [secrets_keyring] = secrets;
  auto& [podman_socket] = podman;
  auto& [artifacts_max_bytes] = artifacts;
  return concatenated({
      {{"cluster", Text{&cluster}, kRestart, kSameOnAll}},
      rows_of(node),
      {{"data_dir", Text{&data_dir}, kRestart, kPerNode}},
      {{"run_dir", Text{&run_dir}, kRestart, kPerNode}},
      rows_of(listen),
      {{"join", Seeds{&join, &listen}, kRestart, kPerNode}},
      {{"role", Text{&role}, kRestart, kPerNode}},
      {{"masters", Masters{&masters, &listen}, kRestart, kSameOnAll}},
      rows_of(identity),
      {{"insecure", Flag{&insecure}, kRestart, kPerNode}},
      rows_of(resources),
      {{"gossip.keyring", Text{&gossip_keyring}, kRestart, kSameOnAll}},
      {{"secrets.keyring", Text{&secrets_keyring}, kRestart, kPerNode}},
      rows_of(membership),
      rows_of(consensus),
      rows_of(failover),
      rows_of(alerts),
      rows_of(services),
      rows_of(snapshots),
      rows_of(metrics),
      {{"podman.socket", Text{&podman_socket}, kRestart, kPerNode}},
      {{"artifacts.max_bytes", Size{&artifacts_max_bytes}, kRestart, kPerNode}},
      rows_of(page),
      rows_of(logs),
      rows_of(history),
      rows_of(log),
      {{"leave_on_terminate", Flag{&leave_on_terminate}, kLive, kPerNode}},
      {{"allow_workloads", Flag{&allow_workloads}, kLive, kPerNode}},
      {{"allow_root_workloads", Flag{&allow_root_workloads}, kLive, kPerNode}},
  });
}

Rows shared_rows(Config& config) {
  const Rows all = rows(config);
  Rows shared;
  for (const std::string_view section : kSharedSections) {
    for (const Row& row : all) {
      if (row.scope == kShared && row.section() == section) shared.push_back(row);
    }
  }
  return shared;
}

}  // namespace muster::agent::setting_table
