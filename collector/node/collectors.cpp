#include "collector/node/collectors.h"

#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "collector/node/arp.h"
#include "collector/node/bonding.h"
#include "collector/node/conntrack.h"
#include "collector/node/cpu.h"
#include "collector/node/cpu_info.h"
#include "collector/node/cpu_topology.h"
#include "collector/node/cpufreq.h"
#include "collector/node/diskstats.h"
#include "collector/node/dmi.h"
#include "collector/node/edac.h"
#include "collector/node/entropy.h"
#include "collector/node/filefd.h"
#include "collector/node/filesystem.h"
#include "collector/node/hwmon.h"
#include "collector/node/kernel_hung.h"
#include "collector/node/load.h"
#include "collector/node/mdadm.h"
#include "collector/node/memory.h"
#include "collector/node/netclass.h"
#include "collector/node/netdev.h"
#include "collector/node/netstat.h"
#include "collector/node/nvme.h"
#include "collector/node/os.h"
#include "collector/node/power_supply.h"
#include "collector/node/pressure.h"
#include "collector/node/rapl.h"
#include "collector/node/schedstat.h"
#include "collector/node/selinux.h"
#include "collector/node/sockstat.h"
#include "collector/node/softnet.h"
#include "collector/node/stat.h"
#include "collector/node/textfile.h"
#include "collector/node/thermal_zone.h"
#include "collector/node/time.h"
#include "collector/node/timex.h"
#include "collector/node/udp_queues.h"
#include "collector/node/uname.h"
#include "collector/node/vmstat.h"
#include "collector/node/workloads.h"
#include "collector/remembered_filter.h"

namespace muster::collector {
namespace {

using Parse = std::function<Result<Families>(std::string_view text, Complaints& complaints)>;

// A collector that is one file.
Collect file(std::string path, Parse parse) {
  return [path = std::move(path), parse = std::move(parse)](
             const HostFs& fs, Complaints& complaints) -> Result<Families> {
    const auto text = fs.read(path);
    if (!text) return tl::unexpected(text.error());
    return parse(*text, complaints);
  };
}

// One that is a single entry: there is nothing to be left out of it.
Parse single(Result<Families> (*parse)(std::string_view text)) {
  return [parse](std::string_view text, Complaints&) { return parse(text); };
}
Collect single(Result<Families> (*gather)(const HostFs& fs)) {
  return [gather](const HostFs& fs, Complaints&) { return gather(fs); };
}

Collect cpu(const CollectorOptions& options) {
  struct Kept {
    CpuCounters counters;
    CpuTopology topology;
  };
  return [kept = std::make_shared<Kept>(Kept{{}, CpuTopology(options.compat_1_5)}),
          info = options.cpu_info](const HostFs& fs, Complaints& complaints) -> Result<Families> {
    const auto text = fs.read("/proc/stat");
    if (!text) return tl::unexpected(text.error());
    auto all = parse_cpu(*text, kept->counters, complaints);
    if (!all) return all;
    add_part(kept->topology.collect(fs, kept->counters.published(), complaints), *all, complaints);
    if (!info) return all;
    add_part(fs.read("/proc/cpuinfo").and_then([&](const std::string& cpuinfo) {
      return parse_cpu_info(cpuinfo, complaints);
    }),
             *all, complaints);
    return all;
  };
}

Collect os(const CollectorOptions& options) {
  return [release = std::make_shared<OsRelease>(options.compat_1_5)](
             const HostFs& fs, Complaints& complaints) { return release->collect(fs, complaints); };
}

using CollectWith = Result<Families> (*)(const HostFs& fs, const CollectorOptions& options,
                                         Complaints& complaints);

// A collector that asks the machine itself, and keeps nothing but what its filters said last.
Collect asking(CollectorOptions options, CollectWith collect) {
  options.netclass_devices = remembered(std::move(options.netclass_devices));
  return [options = std::move(options), collect](const HostFs& fs, Complaints& complaints) {
    return collect(fs, options, complaints);
  };
}

Collect filesystem(CollectorOptions options) {
  options.mount_points = remembered(std::move(options.mount_points));
  options.fs_types = remembered(std::move(options.fs_types));
  return asking(std::move(options), collect_filesystem);
}

Collect netdev(const CollectorOptions& options) {
  return [devices = remembered(options.netdev_devices)](const HostFs& fs, Complaints& complaints) {
    return collect_netdev(fs, devices, complaints);
  };
}

Collect diskstats(CollectorOptions options) {
  options.disk_devices = remembered(std::move(options.disk_devices));
  return [options = std::move(options), udev = std::make_shared<UdevData>()](
             const HostFs& fs, Complaints& complaints) {
    return collect_diskstats(fs, options, *udev, complaints);
  };
}

Collect dmi() {  // once: the firmware says the same until the next boot
  return [known = std::make_shared<Families>()](const HostFs& fs,
                                                Complaints& complaints) -> Result<Families> {
    if (!known->empty()) return *known;
    auto families = collect_dmi(fs, complaints);
    if (families && complaints.empty()) *known = *families;
    return families;
  };
}

Collector textfile(const CollectorOptions& options) {
  const auto files = std::make_shared<Textfiles>(options.textfiles);
  return {
      "textfile", true,
      [files](const HostFs& fs, Complaints& complaints) { return files->collect(fs, complaints); },
      [files](const Others& others, Families& own, Complaints& complaints) {
        files->cross_check(others, own, complaints);
      }};
}
Collect systemd(const CollectorOptions& options) {
  return [units = options.systemd](const HostFs&, Complaints&) -> Result<Families> {
    if (units) return units();
    return fail(Code::NotFound, "nobody asks systemd for its units");
  };
}

Collect workloads(const CollectorOptions& options) {
  return [copies = options.copies, kept = std::make_shared<Workloads>()](
             const HostFs& fs, Complaints&) -> Result<Families> {
    return kept->collect(fs, copies ? copies() : std::vector<Copy>());
  };
}
}  // namespace

// One row each, by their names.
std::vector<Collector> all_collectors(const CollectorOptions& options) {
  const bool old = options.compat_1_5;
  const auto arp = [devices = options.arp_devices](std::string_view text, Complaints& complaints) {
    return parse_arp(text, devices, complaints);
  };
  const auto cpufreq = [old](const HostFs& fs, Complaints& complaints) {
    return collect_cpufreq(fs, old, complaints);
  };
  const auto netstat = [fields = remembered(options.netstat_fields)](const HostFs& fs,
                                                                     Complaints& complaints) {
    return collect_netstat(fs, fields, complaints);
  };
  const auto pressure = [old](const HostFs& fs, Complaints& complaints) {
    return collect_pressure(fs, old, complaints);
  };
  const auto softnet = [old](std::string_view text, Complaints& complaints) {
    return parse_softnet(text, old, complaints);
  };
  const auto vmstat = [fields = remembered(options.vmstat_fields)](std::string_view text,
                                                                   Complaints& complaints) {
    return parse_vmstat(text, fields, complaints);
  };
  const auto kernel_hung =
      [old, read = file("/proc/sys/kernel/hung_task_detect_count", single(parse_kernel_hung))](
          const HostFs& fs, Complaints& complaints) -> Result<Families> {
    if (old) return fail(Code::NotFound, "node_exporter 1.5 does not show it");
    return read(fs, complaints);
  };
  return {
      {"arp", true, file("/proc/net/arp", arp)},
      {"bonding", true, collect_bonding},
      {"conntrack", true, collect_conntrack},
      {"cpu", true, cpu(options)},
      {"cpufreq", true, cpufreq},
      {"diskstats", true, diskstats(options)},
      {"dmi", true, dmi()},
      {"edac", true, asking(options, collect_edac)},
      {"entropy", true, collect_entropy},
      {"filefd", true, file("/proc/sys/fs/file-nr", single(parse_filefd))},
      {"filesystem", true, filesystem(options)},
      {"hwmon", true, asking(options, collect_hwmon)},
      {"kernel_hung", true, kernel_hung},
      {"loadavg", true, file("/proc/loadavg", single(parse_load))},
      {"mdadm", true, asking(options, collect_mdadm)},
      {"meminfo", true, file("/proc/meminfo", parse_memory)},
      {"netclass", true, asking(options, collect_netclass)},
      {"netdev", true, netdev(options)},
      {"netstat", true, netstat},
      {"nvme", true, asking(options, collect_nvme)},
      {"os", true, os(options)},
      {"powersupplyclass", true, collect_power_supply},
      {"pressure", true, pressure},
      {"rapl", true, collect_rapl},
      {"schedstat", true, file("/proc/schedstat", parse_schedstat)},
      {"selinux", true, collect_selinux},
      {"sockstat", true, collect_sockstat},
      {"softnet", true, file("/proc/net/softnet_stat", softnet)},
      {"stat", true, file("/proc/stat", parse_stat)},
      {"systemd", false, systemd(options)},
      textfile(options),
      {"thermal_zone", true, asking(options, collect_thermal_zone)},
      {"time", true, collect_time},
      {"timex", true, single(collect_timex)},
      {"udp_queues", true, collect_udp_queues},
      {"uname", true, single(collect_uname)},
      {"vmstat", true, file("/proc/vmstat", vmstat)},
      {"workloads", true, workloads(options)},
  };
}

}  // namespace muster::collector
