#include "agent/config/live_settings.h"

#include <utility>

#include "agent/config/membership_settings.h"
#include "health/membership/swim_profile.h"

namespace muster::agent {
namespace {

// A function a section. Each takes the section apart by its members, so that a new one is missed.
class Renewal {
 public:
  explicit Renewal(const Config& running) { out_.config = running; }

  Renewed take(const Config& read) {
    auto& [cluster, node, data_dir, run_dir, listen, join, role, masters, identity, insecure,
           resources, gossip, secrets, membership, consensus, failover, alerts, services, snapshots,
           metrics, logs, podman, artifacts, history, log, page, leave_on_terminate,
           allow_workloads, allow_root_workloads, written] = out_.config;
    fixed("cluster", cluster, read.cluster);
    section(node, read.node);
    fixed("data_dir", data_dir, read.data_dir);
    fixed("run_dir", run_dir, read.run_dir);
    section(listen, read.listen);
    fixed("join", join, read.join);
    fixed("role", role, read.role);
    fixed("masters", masters, read.masters);
    section(identity, read.identity);
    fixed("insecure", insecure, read.insecure);
    section(resources, read.resources);
    section(gossip, read.gossip);
    fixed("secrets.keyring", secrets.keyring, read.secrets.keyring);
    section(membership, read.membership);
    section(consensus, read.consensus);
    section(failover, read.failover);
    section(alerts, read.alerts);
    section(services, read.services);
    section(snapshots, read.snapshots);
    section(metrics, read.metrics);
    section(logs, read.logs);
    fixed("podman.socket", podman.socket, read.podman.socket);
    fixed("artifacts.max_bytes", artifacts.max_bytes, read.artifacts.max_bytes);
    section(history, read.history);
    section(log, read.log);
    section(page, read.page);
    live("leave_on_terminate", leave_on_terminate, read.leave_on_terminate);
    live("allow_workloads", allow_workloads, read.allow_workloads);
    live("allow_root_workloads", allow_root_workloads, read.allow_root_workloads);
    written = read.written;
    return std::move(out_);
  }

 private:
  template <class T>
  void live(const std::string& path, T& running, const T& read) {
    if (running == read) return;
    running = read;
    out_.applied.push_back(path);
  }
  template <class T>
  void fixed(const std::string& path, const T& running, const T& read) {
    if (running != read) out_.restarts.push_back(path);
  }

  void section(NodeConfig& running, const NodeConfig& read) {
    auto& [name, zone, labels, address, return_within, busy_percent, volumes] = running;
    fixed("node.name", name, read.name);
    fixed("node.zone", zone, read.zone);
    fixed("node.labels", labels, read.labels);
    fixed("node.address", address, read.address);
    live("node.return_within", return_within, read.return_within);
    live("node.busy_percent", busy_percent, read.busy_percent);
    fixed("node.volumes", volumes, read.volumes);
  }

  void section(const ListenConfig& running, const ListenConfig& read) {
    const auto& [address, gossip_port, rpc_port, http_port] = running;
    fixed("listen.address", address, read.address);
    fixed("listen.gossip_port", gossip_port, read.gossip_port);
    fixed("listen.rpc_port", rpc_port, read.rpc_port);
    fixed("listen.http_port", http_port, read.http_port);
  }

  void section(const IdentityConfig& running, const IdentityConfig& read) {
    const auto& [dir, certificate_life] = running;
    fixed("identity.dir", dir, read.dir);
    fixed("identity.certificate_life", certificate_life, read.certificate_life);
  }

  void section(const Resources& running, const Resources& read) {
    const auto& [cpu_millis, memory_bytes] = running;
    fixed("resources.cpu", cpu_millis, read.cpu_millis);
    fixed("resources.memory", memory_bytes, read.memory_bytes);
  }

  void section(const GossipConfig& running, const GossipConfig& read) {
    const auto& [keyring] = running;
    fixed("gossip.keyring", keyring, read.keyring);
  }

  void section(MembershipConfig& running, const MembershipConfig& read) {
    auto& [profile, swim, forget_after] = running;
    fixed("membership.profile", profile, read.profile);
    // What only follows from another profile is not named besides it.
    const auto usual = health::swim_profile(profile).value_or(health::SwimOptions{});
    const auto usual_then = health::swim_profile(read.profile).value_or(health::SwimOptions{});
    for (const auto& [key, value] : membership_settings::kAll) {
      const auto compare = [&, &now = swim, name = key](auto member) {
        const bool written = now.*member != usual.*member;
        const bool written_then = read.swim.*member != usual_then.*member;
        if (written || written_then) {
          fixed(std::string("membership.") + name, now.*member, read.swim.*member);
        }
      };
      std::visit([&](const auto& setting) { compare(setting.member); }, value);
    }
    live("membership.forget_after", forget_after, read.forget_after);
  }

  void section(const ConsensusConfig& running, const ConsensusConfig& read) {
    const auto& [election_timeout, heartbeat_interval] = running;
    fixed("consensus.election_timeout", election_timeout, read.election_timeout);
    fixed("consensus.heartbeat_interval", heartbeat_interval, read.heartbeat_interval);
  }

  void section(FailoverConfig& running, const FailoverConfig& read) {
    auto& [brakes, coordinator_address, watchdog, decision_log_size] = running;
    auto& [percent, nodes, within, moves_per_minute, flaps, flaps_within] = brakes;
    live("failover.brake_percent", percent, read.brakes.percent);
    live("failover.brake_nodes", nodes, read.brakes.nodes);
    live("failover.brake_within", within, read.brakes.within);
    live("failover.moves_per_minute", moves_per_minute, read.brakes.moves_per_minute);
    live("failover.flaps", flaps, read.brakes.flaps);
    live("failover.flaps_within", flaps_within, read.brakes.flaps_within);
    live("failover.decision_log_size", decision_log_size, read.decision_log_size);
    fixed("failover.coordinator_address", coordinator_address, read.coordinator_address);
    fixed("failover.watchdog", watchdog, read.watchdog);
  }

  void section(AlertsConfig& running, const AlertsConfig& read) {
    auto& [receivers, group_wait, group_interval, repeat_interval, builtin_rules] = running;
    live("alerts.receivers", receivers, read.receivers);
    live("alerts.group_wait", group_wait, read.group_wait);
    live("alerts.group_interval", group_interval, read.group_interval);
    live("alerts.repeat_interval", repeat_interval, read.repeat_interval);
    live("alerts.builtin_rules", builtin_rules, read.builtin_rules);
  }

  void section(const ServicesConfig& running, const ServicesConfig& read) {
    const auto& [dns, mdns, range, router, consul, consul_write, status_page, status_title] =
        running;
    const auto& [listen, domain, ttl, resolved, allow] = dns;
    fixed("dns.listen", listen, read.dns.listen);
    fixed("dns.domain", domain, read.dns.domain);
    fixed("dns.ttl", ttl, read.dns.ttl);
    fixed("dns.resolved", resolved, read.dns.resolved);
    fixed("dns.allow", allow, read.dns.allow);
    fixed("discovery.mdns", mdns, read.mdns);
    fixed("services.range", range, read.range);
    const auto& [http, https, metrics, certificates, trusted, connect_timeout, linger,
                 default_certificate, max_header_size, access_log, resend] = router;
    fixed("router.http", http, read.router.http);
    fixed("router.https", https, read.router.https);
    fixed("router.metrics", metrics, read.router.metrics);
    fixed("router.certificates", certificates, read.router.certificates);
    fixed("router.trusted", trusted, read.router.trusted);
    fixed("router.connect_timeout", connect_timeout, read.router.connect_timeout);
    fixed("router.linger", linger, read.router.linger);
    fixed("router.default_certificate", default_certificate, read.router.default_certificate);
    fixed("router.max_header_size", max_header_size, read.router.max_header_size);
    fixed("router.access_log", access_log, read.router.access_log);
    fixed("router.resend", resend, read.router.resend);
    fixed("consul.listen", consul, read.consul);
    fixed("consul.write", consul_write, read.consul_write);
    fixed("status_page.listen", status_page, read.status_page);
    fixed("status_page.title", status_title, read.status_title);
  }

  void section(SnapshotsConfig& running, const SnapshotsConfig& read) {
    auto& [interval, keep, dir, passphrase_file] = running;
    live("snapshots.interval", interval, read.interval);
    live("snapshots.keep", keep, read.keep);
    fixed("snapshots.dir", dir, read.dir);
    fixed("snapshots.passphrase_file", passphrase_file, read.passphrase_file);
  }

  void choice(const std::string& path, Choice& running, const Choice& read) {
    auto& [include, exclude] = running;
    live(path + "_include", include, read.include);
    live(path + "_exclude", exclude, read.exclude);
  }

  void section(MetricsConfig& running, const MetricsConfig& read) {
    auto& [listen, web_config, procfs, sysfs, rootfs, enable, disable, deadline, compat, arp,
           cpu_info, diskstats, mount_points_exclude, fs_types_exclude, netclass_ignored, netdev,
           netstat_fields, systemd, textfile_directory, vmstat_fields] = running;
    fixed("metrics.listen", listen, read.listen);
    fixed("metrics.web_config", web_config, read.web_config);
    fixed("metrics.procfs", procfs, read.procfs);
    fixed("metrics.sysfs", sysfs, read.sysfs);
    fixed("metrics.rootfs", rootfs, read.rootfs);
    live("metrics.enable", enable, read.enable);
    live("metrics.disable", disable, read.disable);
    live("metrics.deadline", deadline, read.deadline);
    live("metrics.compat", compat, read.compat);
    choice("metrics.arp.device", arp, read.arp);
    live("metrics.cpu.info", cpu_info, read.cpu_info);
    choice("metrics.diskstats.device", diskstats, read.diskstats);
    live("metrics.filesystem.mount_points_exclude", mount_points_exclude,
         read.mount_points_exclude);
    live("metrics.filesystem.fs_types_exclude", fs_types_exclude, read.fs_types_exclude);
    live("metrics.netclass.ignored_devices", netclass_ignored, read.netclass_ignored);
    choice("metrics.netdev.device", netdev, read.netdev);
    live("metrics.netstat.fields", netstat_fields, read.netstat_fields);
    choice("metrics.systemd.unit", systemd, read.systemd);
    // Workloads see it from their start, or never.
    fixed("metrics.textfile.directory", textfile_directory, read.textfile_directory);
    live("metrics.vmstat.fields", vmstat_fields, read.vmstat_fields);
  }

  void section(LogsConfig& running, const LogsConfig& read) {
    auto& [max_bytes, keep, keep_ended, max_ended_bytes] = running;
    live("logs.max_bytes", max_bytes, read.max_bytes);
    live("logs.keep", keep, read.keep);
    live("logs.keep_ended", keep_ended, read.keep_ended);
    live("logs.max_ended_bytes", max_ended_bytes, read.max_ended_bytes);
  }

  void section(collector::HistoryOptions& running, const collector::HistoryOptions& read) {
    auto& [interval, keep, downsample_after, max_bytes] = running;
    live("history.interval", interval, read.interval);
    live("history.keep", keep, read.keep);
    live("history.downsample_after", downsample_after, read.downsample_after);
    live("history.max_bytes", max_bytes, read.max_bytes);
  }

  void section(LogConfig& running, const LogConfig& read) {
    auto& [level, format] = running;
    live("log.level", level, read.level);
    live("log.format", format, read.format);
  }

  void section(const PageOptions& running, const PageOptions& read) {
    const auto& [mode, url] = running;
    fixed("page.mode", mode, read.mode);
    fixed("page.url", url, read.url);
  }

  Renewed out_;
};

}  // namespace

Renewed renew(const Config& running, const Config& read) { return Renewal(running).take(read); }

}  // namespace muster::agent
