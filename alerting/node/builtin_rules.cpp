#include "alerting/node/builtin_rules.h"

#include <utility>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;
using Rules = std::vector<NodeRule>;

Measure series(const char* name, Aggregation take = Aggregation::Last, Duration over = {}) {
  return {.series = name, .take = take, .over = over};
}
Measure metric(const char* name, Aggregation take = Aggregation::Last, Duration over = {},
               Duration ahead = {}) {
  return {.metric = name, .take = take, .over = over, .ahead = ahead};
}
Measure where(Measure measure, const char* label, const char* value) {
  measure.matchers.push_back({label, MatchKind::Equal, value});
  return measure;
}
Condition above(Measure of, double threshold, std::optional<Measure> per = {}) {
  return {.of = std::move(of), .above = threshold, .per = std::move(per)};
}
Condition below(Measure of, double threshold, std::optional<Measure> per = {}) {
  return {.of = std::move(of), .below = threshold, .per = std::move(per)};
}
Condition exceeds(Measure of, Measure less, double by) {
  return {.of = std::move(of), .above = by, .less = std::move(less)};
}

struct AlertWording {
  const char* unit;
  const char* summary;
  const char* description;
};
void add(Rules& rules, const char* name, const char* severity, Duration pending_for,
         std::vector<Condition> conditions, AlertWording wording) {
  // A mount, unit or link counts as gone after 5 minutes without a value, which is Prometheus'
  // lookback time.
  rules.push_back(
      {.alert = name,
       .conditions = std::move(conditions),
       .pending_for = pending_for,
       .labels = {{"severity", severity}},
       .annotations = {{"summary", wording.summary}, {"description", wording.description}},
       .unit = wording.unit,
       .missing_max = 5min});
}

void add_load(Rules& rules) {
  add(rules, "NodeCPUHighUsage", "info", 15min,
      {exceeds(series("cpu_busy", Aggregation::Mean, 5min),
               series("cpu_steal", Aggregation::Mean, 5min), 0.9)},
      {"ratio", "{{node}} has used {{value}} of its CPUs for 15 minutes",
       "High CPU usage is not a fault, but it can increase the latency of workloads."});
  add(rules, "NodeSystemSaturation", "warning", 15min,
      {above(metric("node_load1"), 2,
             where(metric("node_cpu_seconds_total", Aggregation::Count), "mode", "idle"))},
      {"", "{{node}} has a load of {{value}} for each CPU",
       "Tasks wait for a CPU, or hang in the kernel (state D), for example on a disk or on NFS."});
  add(rules, "NodeMemoryHighUtilization", "warning", 15min, {above(series("memory_used"), 0.9)},
      {"ratio", "{{node}} has used {{value}} of its memory for 15 minutes",
       "When memory runs out, the kernel's OOM killer terminates processes."});
  add(rules, "NodeMemoryMajorPagesFaults", "warning", 15min,
      {above(metric("node_vmstat_pgmajfault", Aggregation::Rate, 5min), 500)},
      {"", "{{node}} has {{value}} major page faults per second",
       "The node has too little memory for its workloads."});
  add(rules, "NodeMemoryPressure", "warning", 10min,
      {above(metric("node_pressure_memory_stalled_seconds_total", Aggregation::Rate, 5min), 0.1)},
      {"ratio", "{{node}} is stalled on memory {{value}} of the time",
       "All tasks waited for memory at the same time (pressure stall information)."});
  add(rules, "NodeOOMKill", "warning", 0min,
      {above(metric("node_vmstat_oom_kill", Aggregation::Increase, 10min), 0)},
      {"", "The OOM killer terminated a process on {{node}}",
       "The kernel log names the process (`journalctl -k`)."});
  add(rules, "NodeDiskIOSaturation", "warning", 30min,
      {above(series("disk_queue:*", Aggregation::Mean, 5min), 10)},
      {"", "{{device}} of {{node}} has {{value}} requests waiting",
       "The 5-minute average of the queue length has been high for 30 minutes."});
  add(rules, "NodeFileDescriptorLimit", "warning", 15min,
      {above(metric("node_filefd_allocated"), 0.8, metric("node_filefd_maximum"))},
      {"ratio", "{{node}} has used {{value}} of the kernel's file descriptors",
       "At the limit, processes cannot open files or connections (fs.file-max)."});
}

void add_filesystems(Rules& rules) {
  constexpr const char* kSpace = "node_filesystem_avail_bytes";
  constexpr const char* kFiles = "node_filesystem_files_free";
  const auto left = [](const char* what, double share, Duration ahead = {}) {
    const char* all =
        what == std::string_view(kSpace) ? "node_filesystem_size_bytes" : "node_filesystem_files";
    std::vector<Condition> conditions{below(metric(what), share, metric(all)),
                                      below(metric("node_filesystem_readonly"), 1)};
    if (ahead > Duration{0})
      conditions.push_back(below(metric(what, Aggregation::Trend, 6h, ahead), 0));
    return conditions;
  };
  constexpr const char* kPrediction = "{{value}} are free. The prediction uses the last six hours.";
  constexpr const char* kLeft = "{{mountpoint}} of {{node}} has {{value}} left";
  add(rules, "NodeFilesystemSpaceFillingUp", "warning", 1h, left(kSpace, 0.4, 24h),
      {"ratio", "{{mountpoint}} of {{node}} will be full within a day", kPrediction});
  add(rules, "NodeFilesystemSpaceFillingUp", "critical", 15min, left(kSpace, 0.15, 4h),
      {"ratio", "{{mountpoint}} of {{node}} will be full within four hours", kPrediction});
  add(rules, "NodeFilesystemAlmostOutOfSpace", "warning", 30min, left(kSpace, 0.05),
      {"ratio", kLeft, "It is {{device}} ({{fstype}})."});
  add(rules, "NodeFilesystemAlmostOutOfSpace", "critical", 5min, left(kSpace, 0.03),
      {"ratio", kLeft, "It is {{device}} ({{fstype}}). A master that cannot write steps down."});
  add(rules, "NodeFilesystemFilesFillingUp", "warning", 1h, left(kFiles, 0.4, 24h),
      {"ratio", "{{mountpoint}} of {{node}} will have no inode left within a day", kPrediction});
  add(rules, "NodeFilesystemAlmostOutOfFiles", "critical", 15min, left(kFiles, 0.03),
      {"ratio", "{{mountpoint}} of {{node}} has {{value}} of its inodes left",
       "It is {{device}} ({{fstype}}); no file can be made without one."});
  add(rules, "NodeFilesystemReadOnly", "critical", 1min,
      {above(metric("node_filesystem_readonly"), 0),
       below(metric("node_filesystem_readonly", Aggregation::Min, 24h), 1)},
      {"", "{{mountpoint}} of {{node}} has become read-only",
       "It is {{device}} ({{fstype}}). The kernel does that after an error (`journalctl -k`)."});
  add(rules, "NodeFilesystemDeviceError", "warning", 15min,
      {above(metric("node_filesystem_device_error"), 0)},
      {"", "{{mountpoint}} of {{node}} does not answer",
       "It is {{device}} ({{fstype}}); a common cause is an unreachable NFS server."});
}

void add_network(Rules& rules) {
  const auto broken = [](const char* errors, const char* packets) {
    return above(metric(errors, Aggregation::Rate, 5min), 0.01,
                 metric(packets, Aggregation::Rate, 5min));
  };
  constexpr const char* kCable = "Check the cable, the connector and the switch port.";
  add(rules, "NodeNetworkReceiveErrs", "warning", 30min,
      {broken("node_network_receive_errs_total", "node_network_receive_packets_total")},
      {"ratio", "{{device}} of {{node}} receives {{value}} broken packets", kCable});
  add(rules, "NodeNetworkTransmitErrs", "warning", 30min,
      {broken("node_network_transmit_errs_total", "node_network_transmit_packets_total")},
      {"ratio", "{{device}} of {{node}} fails to send {{value}} of its packets", kCable});
  add(rules, "NodeBondingDegraded", "warning", 5min,
      {exceeds(metric("node_bonding_slaves"), metric("node_bonding_active"), 0)},
      {"", "The bond {{master}} of {{node}} lacks links",
       "The next one that fails may cut the node off."});
  add(rules, "NodeHighNumberConntrackEntriesUsed", "warning", 5min,
      {above(metric("node_nf_conntrack_entries"), 0.75, metric("node_nf_conntrack_entries_limit"))},
      {"ratio", "{{node}} has used {{value}} of its conntrack table",
       "When it is full, packets of new connections are dropped "
       "(net.netfilter.nf_conntrack_max)."});
}

void add_others(Rules& rules) {
  const Measure offset = metric("node_timex_offset_seconds");
  const Measure drift = metric("node_timex_offset_seconds", Aggregation::Slope, 5min);
  constexpr double kEpsilon = 1e-12;  // emulates the >= of the PromQL rule
  const AlertWording skew{"s", "The clock of {{node}} is {{value}} off, and is not converging",
                          "Check the time synchronization service (chrony, systemd-timesyncd)."};
  add(rules, "NodeClockSkewDetected", "warning", 10min,
      {above(offset, 0.05), above(drift, -kEpsilon)}, skew);
  add(rules, "NodeClockSkewDetected", "warning", 10min,
      {below(offset, -0.05), below(drift, kEpsilon)}, skew);
  add(rules, "NodeClockNotSynchronising", "warning", 10min,
      {below(metric("node_timex_sync_status", Aggregation::Min, 5min), 1),
       above(metric("node_timex_maxerror_seconds"), 16 - kEpsilon)},
      {"", "The clock of {{node}} is not synchronized",
       "Is a service that keeps the time (chrony, systemd-timesyncd) installed, and does it reach "
       "a server?"});
  // The boot time also moves when the clock is set, so the uptime must be short too.
  const Measure boot = metric("node_boot_time_seconds");
  add(rules, "NodeRebooted", "warning", 0min,
      {{.of = metric("node_time_seconds"), .below = 900, .less = boot},
       exceeds(boot, metric("node_boot_time_seconds", Aggregation::Min, 24h), 30)},
      {"s", "{{node}} has rebooted",
       "`journalctl -b -1 -e` shows how it went down. This alert ends 15 minutes after the boot."});
  add(rules, "NodeRAIDDegraded", "critical", 15min,
      {exceeds(metric("node_md_disks_required"), where(metric("node_md_disks"), "state", "active"),
               0)},
      {"", "The array {{device}} of {{node}} lacks disks",
       "The array has no spare disk to rebuild on."});
  add(rules, "NodeRAIDDiskFailure", "warning", 0min,
      {above(where(metric("node_md_disks"), "state", "failed"), 0)},
      {"", "A disk has failed in the array {{device}} of {{node}}",
       "`mdadm --detail /dev/{{device}}` says which."});
  add(rules, "NodeSystemdServiceFailed", "warning", 5min,
      {above(where(metric("node_systemd_unit_state"), "state", "failed"), 0)},
      {"", "{{name}} of {{node}} has failed", "`systemctl status {{name}}` says why."});
  add(rules, "NodeSystemdServiceCrashlooping", "warning", 5min,
      {above(metric("node_systemd_service_restart_total", Aggregation::Increase, 15min), 2)},
      {"", "{{name}} of {{node}} was restarted {{value}} times in 15 minutes",
       "`journalctl -u {{name}}` says why."});
  add(rules, "NodeTextFileCollectorScrapeError", "warning", 5min,
      {above(metric("node_textfile_scrape_error"), 0)},
      {"", "The textfile collector on {{node}} cannot read a file",
       "The log of its agent names the file and the line."});
}

}  // namespace

std::vector<NodeRule> builtin_rules() {
  Rules rules;
  add_load(rules);
  add_filesystems(rules);
  add_network(rules);
  add_others(rules);
  return rules;
}

std::vector<NodeRule> all_rules(const NodeRules& nodes) {
  Rules rules = nodes.builtin ? builtin_rules() : Rules();
  rules.insert(rules.end(), nodes.rules.begin(), nodes.rules.end());
  return rules;
}

}  // namespace muster::alerting
