#include "agent/config/live_settings.h"

#include <utility>

#include "agent/config/membership_settings.h"
#include "health/membership/swim_profile.h"

namespace muster::agent {
namespace {

// Has one function for each section. The functions use structured bindings, so a new member that is
// not handled is a compile error.
class Reloader {
 public:
  explicit Reloader(const Config& running) { out_.config = running; }

  ReloadedConfig take(const Config& read) {
    auto& [cluster, node, data_dir, run_dir, listen, join, role, masters, identity, insecure,
           resources, gossip, secrets, membership, consensus, failover, alerts, services, snapshots,
           metrics, logs, podman, artifacts, history, log, page, leave_on_terminate,
           allow_workloads, allow_root_workloads, written] = out_.config;
    needs_restart("cluster", cluster, read.cluster);
    section(node, read.node);
    needs_restart("data_dir", data_dir, read.data_dir);
    needs_restart("run_dir", run_dir, read.run_dir);
    section(listen, read.listen);
    needs_restart("join", join, read.join);
    needs_restart("role", role, read.role);
    needs_restart("masters", masters, read.masters);
    section(identity, read.identity);
    needs_restart("insecure", insecure, read.insecure);
    section(resources, read.resources);
    section(gossip, read.gossip);
    needs_restart("secrets.keyring", secrets.keyring, read.secrets.keyring);
    section(membership, read.membership);
    section(consensus, read.consensus);
    section(failover, read.failover);
    section(alerts, read.alerts);
    section(services, read.services);
    section(snapshots, read.snapshots);
    section(metrics, read.metrics);
    section(logs, read.logs);
    needs_restart("podman.socket", podman.socket, read.podman.socket);
    needs_restart("artifacts.max_bytes", artifacts.max_bytes, read.artifacts.max_bytes);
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
  void needs_restart(const std::string& path, const T& running, const T& read) {
    if (running != read) out_.restarts.push_back(path);
  }

  void section(NodeConfig& running, const NodeConfig& read) {
    auto& [name, zone, labels, address, return_within, busy_percent, volumes] = running;
    needs_restart("node.name", name, read.name);
    needs_restart("node.zone", zone, read.zone);
    needs_restart("node.labels", labels, read.labels);
    needs_restart("node.address", address, read.address);
    live("node.return_within", return_within, read.return_within);
    live("node.busy_percent", busy_percent, read.busy_percent);
    needs_restart("node.volumes", volumes, read.volumes);
  }

  void section(const ListenConfig& running, const ListenConfig& read) {
    const auto& [address, gossip_port, rpc_port, http_port] = running;
    needs_restart("listen.address", address, read.address);
    needs_restart("listen.gossip_port", gossip_port, read.gossip_port);
    needs_restart("listen.rpc_port", rpc_port, read.rpc_port);
    needs_restart("listen.http_port", http_port, read.http_port);
  }

  void section(const IdentityConfig& running, const IdentityConfig& read) {
    const auto& [dir, certificate_life] = running;
    needs_restart("identity.dir", dir, read.dir);
    needs_restart("identity.certificate_life", certificate_life, read.certificate_life);
  }

  void section(const Resources& running, const Resources& read) {
    const auto& [cpu_millis, memory_bytes] = running;
    needs_restart("resources.cpu", cpu_millis, read.cpu_millis);
    needs_restart("resources.memory", memory_bytes, read.memory_bytes);
  }

  void section(const GossipConfig& running, const GossipConfig& read) {
    const auto& [keyring] = running;
    needs_restart("gossip.keyring", keyring, read.keyring);
  }

  void section(MembershipConfig& running, const MembershipConfig& read) {
    auto& [profile, swim, forget_after] = running;
    needs_restart("membership.profile", profile, read.profile);
    // A value that changes only because the profile has changed is not reported separately.
    const auto old_defaults = health::swim_profile(profile).value_or(health::SwimOptions{});
    const auto new_defaults = health::swim_profile(read.profile).value_or(health::SwimOptions{});
    for (const auto& [key, value] : membership_settings::kAll) {
      const auto compare = [&, &now = swim, name = key](auto member) {
        const bool was_overridden = now.*member != old_defaults.*member;
        const bool is_overridden = read.swim.*member != new_defaults.*member;
        if (was_overridden || is_overridden) {
          needs_restart(std::string("membership.") + name, now.*member, read.swim.*member);
        }
      };
      std::visit([&](const auto& setting) { compare(setting.member); }, value);
    }
    live("membership.forget_after", forget_after, read.forget_after);
  }

  void section(const ConsensusConfig& running, const ConsensusConfig& read) {
    const auto& [election_timeout, heartbeat_interval] = running;
    needs_restart("consensus.election_timeout", election_timeout, read.election_timeout);
    needs_restart("consensus.heartbeat_interval", heartbeat_interval, read.heartbeat_interval);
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
    needs_restart("failover.coordinator_address", coordinator_address, read.coordinator_address);
    needs_restart("failover.watchdog", watchdog, read.watchdog);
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
    needs_restart("dns.listen", listen, read.dns.listen);
    needs_restart("dns.domain", domain, read.dns.domain);
    needs_restart("dns.ttl", ttl, read.dns.ttl);
    needs_restart("dns.resolved", resolved, read.dns.resolved);
    needs_restart("dns.allow", allow, read.dns.allow);
    needs_restart("discovery.mdns", mdns, read.mdns);
    needs_restart("services.range", range, read.range);
    const auto& [http, https, metrics, certificates, trusted, connect_timeout, linger,
                 default_certificate, max_header_size, access_log, resend] = router;
    needs_restart("router.http", http, read.router.http);
    needs_restart("router.https", https, read.router.https);
    needs_restart("router.metrics", metrics, read.router.metrics);
    needs_restart("router.certificates", certificates, read.router.certificates);
    needs_restart("router.trusted", trusted, read.router.trusted);
    needs_restart("router.connect_timeout", connect_timeout, read.router.connect_timeout);
    needs_restart("router.linger", linger, read.router.linger);
    needs_restart("router.default_certificate", default_certificate,
                  read.router.default_certificate);
    needs_restart("router.max_header_size", max_header_size, read.router.max_header_size);
    needs_restart("router.access_log", access_log, read.router.access_log);
    needs_restart("router.resend", resend, read.router.resend);
    needs_restart("consul.listen", consul, read.consul);
    needs_restart("consul.write", consul_write, read.consul_write);
    needs_restart("status_page.listen", status_page, read.status_page);
    needs_restart("status_page.title", status_title, read.status_title);
  }

  void section(SnapshotsConfig& running, const SnapshotsConfig& read) {
    auto& [interval, keep, dir, passphrase_file] = running;
    live("snapshots.interval", interval, read.interval);
    live("snapshots.keep", keep, read.keep);
    needs_restart("snapshots.dir", dir, read.dir);
    needs_restart("snapshots.passphrase_file", passphrase_file, read.passphrase_file);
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
    needs_restart("metrics.listen", listen, read.listen);
    needs_restart("metrics.web_config", web_config, read.web_config);
    needs_restart("metrics.procfs", procfs, read.procfs);
    needs_restart("metrics.sysfs", sysfs, read.sysfs);
    needs_restart("metrics.rootfs", rootfs, read.rootfs);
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
    // Needs a restart, because a workload gets access to this directory only when it starts.
    needs_restart("metrics.textfile.directory", textfile_directory, read.textfile_directory);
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
    needs_restart("page.mode", mode, read.mode);
    needs_restart("page.url", url, read.url);
  }

  ReloadedConfig out_;
};

}  // namespace

ReloadedConfig reload_config(const Config& running, const Config& read) {
  return Reloader(running).take(read);
}

}  // namespace muster::agent
