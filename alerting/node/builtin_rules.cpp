#include "alerting/node/builtin_rules.h"

#include <algorithm>
#include <utility>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;
using Rules = std::vector<NodeRule>;

constexpr const char* kNodeRebooted = "NodeRebooted";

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
  const char* description;  // a statement, because it is shown as the cause
  const char* remedy = nullptr;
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
  if (wording.remedy != nullptr) rules.back().annotations.set("remedy", wording.remedy);
}

void add_load(Rules& rules) {
  add(rules, "NodeCPUHighUsage", "info", 15min,
      {exceeds(series("cpu_busy", Aggregation::Mean, 5min),
               series("cpu_steal", Aggregation::Mean, 5min), 0.9)},
      {"ratio", "{{node}} has used {{value}} of its CPUs for 15 minutes",
       "Its processes leave almost no CPU time idle, which can slow workloads down."});
  add(rules, "NodeSystemSaturation", "warning", 15min,
      {above(metric("node_load1"), 2,
             where(metric("node_cpu_seconds_total", Aggregation::Count), "mode", "idle"))},
      {"", "{{node}} has a load of {{value}} for each CPU",
       "Tasks wait for a CPU, or hang in the kernel (state D), for example on a disk or on NFS."});
  add(rules, "NodeMemoryHighUtilization", "warning", 15min, {above(series("memory_used"), 0.9)},
      {"ratio", "{{node}} has used {{value}} of its memory for 15 minutes",
       "Little memory is left before the kernel's OOM killer terminates processes."});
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
       "The node or a cgroup on it ran out of memory.",
       "`journalctl -k` on {{node}} names the process"});
  add(rules, "NodeDiskIOSaturation", "warning", 30min,
      {above(series("disk_queue:*", Aggregation::Mean, 5min), 10)},
      {"", "{{device}} of {{node}} has {{value}} requests waiting",
       "The 5-minute average of the queue length has been high for 30 minutes."});
  add(rules, "NodeFileDescriptorLimit", "warning", 15min,
      {above(metric("node_filefd_allocated"), 0.8, metric("node_filefd_maximum"))},
      {"ratio", "{{node}} has used {{value}} of the kernel's file descriptors",
       "The number of open files and connections is close to fs.file-max."});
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
      {"ratio", kLeft, "{{device}} ({{fstype}}) is almost full."});
  add(rules, "NodeFilesystemAlmostOutOfSpace", "critical", 5min, left(kSpace, 0.03),
      {"ratio", kLeft,
       "{{device}} ({{fstype}}) is almost full. A master that cannot write steps down."});
  add(rules, "NodeFilesystemFilesFillingUp", "warning", 1h, left(kFiles, 0.4, 24h),
      {"ratio", "{{mountpoint}} of {{node}} will have no inode left within a day", kPrediction});
  add(rules, "NodeFilesystemAlmostOutOfFiles", "critical", 15min, left(kFiles, 0.03),
      {"ratio", "{{mountpoint}} of {{node}} has {{value}} of its inodes left",
       "{{device}} ({{fstype}}) has almost no room for more files."});
  add(rules, "NodeFilesystemReadOnly", "critical", 1min,
      {above(metric("node_filesystem_readonly"), 0),
       below(metric("node_filesystem_readonly", Aggregation::Min, 24h), 1)},
      {"", "{{mountpoint}} of {{node}} has become read-only",
       "{{device}} ({{fstype}}) was remounted read-only, as the kernel does after an error.",
       "`journalctl -k` on {{node}} shows the error"});
  add(rules, "NodeFilesystemDeviceError", "warning", 15min,
      {above(metric("node_filesystem_device_error"), 0)},
      {"", "{{mountpoint}} of {{node}} does not answer",
       "The size of {{device}} ({{fstype}}) cannot be read.",
       "check the device, or the server of a network filesystem"});
}

void add_network(Rules& rules) {
  const auto broken = [](const char* errors, const char* packets) {
    return above(metric(errors, Aggregation::Rate, 5min), 0.01,
                 metric(packets, Aggregation::Rate, 5min));
  };
  constexpr const char* kCable = "check the cable, the connector and the switch port";
  add(rules, "NodeNetworkReceiveErrs", "warning", 30min,
      {broken("node_network_receive_errs_total", "node_network_receive_packets_total")},
      {"ratio", "{{device}} of {{node}} receives {{value}} broken packets",
       "The interface counts errors for more than 1% of the packets that it receives.", kCable});
  add(rules, "NodeNetworkTransmitErrs", "warning", 30min,
      {broken("node_network_transmit_errs_total", "node_network_transmit_packets_total")},
      {"ratio", "{{device}} of {{node}} fails to send {{value}} of its packets",
       "The interface counts errors for more than 1% of the packets that it sends.", kCable});
  add(rules, "NodeBondingDegraded", "warning", 5min,
      {exceeds(metric("node_bonding_slaves"), metric("node_bonding_active"), 0)},
      {"", "The bond {{master}} of {{node}} lacks links",
       "Not all links of the bond are up, so the next failure may cut the node off."});
  add(rules, "NodeHighNumberConntrackEntriesUsed", "warning", 5min,
      {above(metric("node_nf_conntrack_entries"), 0.75, metric("node_nf_conntrack_entries_limit"))},
      {"ratio", "{{node}} has used {{value}} of its conntrack table",
       "The tracked connections are close to the limit at which new ones are dropped.",
       "raise net.netfilter.nf_conntrack_max"});
}

void add_others(Rules& rules) {
  const Measure offset = metric("node_timex_offset_seconds");
  const Measure drift = metric("node_timex_offset_seconds", Aggregation::Slope, 5min);
  constexpr double kEpsilon = 1e-12;  // emulates the >= of the PromQL rule
  constexpr const char* kTimeService =
      "check that chrony or systemd-timesyncd runs on {{node}} and reaches a server";
  const AlertWording skew{"s", "The clock of {{node}} is {{value}} off, and is not converging",
                          "The clock's offset is more than 50 ms, and is not shrinking.",
                          kTimeService};
  add(rules, "NodeClockSkewDetected", "warning", 10min,
      {above(offset, 0.05), above(drift, -kEpsilon)}, skew);
  add(rules, "NodeClockSkewDetected", "warning", 10min,
      {below(offset, -0.05), below(drift, kEpsilon)}, skew);
  add(rules, "NodeClockNotSynchronising", "warning", 10min,
      {below(metric("node_timex_sync_status", Aggregation::Min, 5min), 1),
       above(metric("node_timex_maxerror_seconds"), 16 - kEpsilon)},
      {"", "The clock of {{node}} is not synchronized",
       "The kernel reports that no time service keeps the clock synchronized.", kTimeService});
  // The boot time also moves when the clock is set, so the uptime must be short too.
  const Measure boot = metric("node_boot_time_seconds");
  add(rules, kNodeRebooted, "warning", 0min,
      {{.of = metric("node_time_seconds"), .below = 900, .less = boot},
       exceeds(boot, metric("node_boot_time_seconds", Aggregation::Min, 24h), 30)},
      {"s", "{{node}} has rebooted without an orderly shutdown",
       "The agent was not stopped before the last boot. This alert ends 15 minutes after the boot.",
       "`journalctl -b -1 -e` on {{node}} shows how it went down"});
  add(rules, "NodeRAIDDegraded", "critical", 15min,
      {exceeds(metric("node_md_disks_required"), where(metric("node_md_disks"), "state", "active"),
               0)},
      {"", "The array {{device}} of {{node}} lacks disks",
       "Fewer disks are active than the array requires."});
  add(rules, "NodeRAIDDiskFailure", "warning", 0min,
      {above(where(metric("node_md_disks"), "state", "failed"), 0)},
      {"", "A disk has failed in the array {{device}} of {{node}}",
       "The kernel has marked a disk of the array as faulty.",
       "`mdadm --detail /dev/{{device}}` on {{node}} says which"});
  add(rules, "NodeSystemdServiceFailed", "warning", 10s,
      {above(where(metric("node_systemd_unit_state"), "state", "failed"), 0)},
      {"", "{{name}} of {{node}} has failed", "systemd reports the unit as failed.",
       "`systemctl status {{name}}` on {{node}} says why"});
  add(rules, "NodeSystemdServiceCrashlooping", "warning", 5min,
      {above(metric("node_systemd_service_restart_total", Aggregation::Increase, 15min), 2)},
      {"", "{{name}} of {{node}} was restarted {{value}} times in 15 minutes",
       "The service keeps exiting, and systemd restarts it.",
       "`journalctl -u {{name}}` on {{node}} says why"});
  add(rules, "NodeTextFileCollectorScrapeError", "warning", 5min,
      {above(metric("node_textfile_scrape_error"), 0)},
      {"", "The textfile collector on {{node}} cannot read a file",
       "A file in its directory is unreadable or malformed.",
       "`journalctl -u muster` on {{node}} names the file and the line"});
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

void drop_reboot_alert(const NodeRules& nodes, std::vector<AlertRecord>& firing) {
  if (std::ranges::count(nodes.rules, kNodeRebooted, &NodeRule::alert) != 0) return;  // the user's
  std::erase_if(firing, [](const AlertRecord& alert) {
    return text_in(alert.labels, "alertname") == kNodeRebooted;
  });
}

}  // namespace muster::alerting
