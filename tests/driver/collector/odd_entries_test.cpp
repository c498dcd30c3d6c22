// Runs every collector on the machine in tests/fixtures, with one malformed entry.
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "collector/exposition/exposition.h"
#include "collector/node/collectors.h"
#include "collector/node/host.h"
#include "collector/posix_host_fs.h"

namespace muster::collector {
namespace {

// The fixture machine, with the files in `files` replaced.
class EditedHost : public HostFs {
 public:
  std::map<std::string, std::string, std::less<>> files;

  [[nodiscard]] Result<std::string> read(std::string_view path) const override {
    const auto edited = files.find(path);
    return edited == files.end() ? machine_.read(path) : edited->second;
  }
  [[nodiscard]] Result<std::vector<std::string>> list(std::string_view path) const override {
    return machine_.list(path);
  }
  [[nodiscard]] Result<std::string> link(std::string_view path) const override {
    return machine_.link(path);
  }
  [[nodiscard]] Result<std::int64_t> modified(std::string_view path) const override {
    return machine_.modified(path);
  }
  [[nodiscard]] Result<FsUsage> usage(std::string_view path) const override {
    return machine_.usage(path);
  }
  [[nodiscard]] Result<KernelNames> names() const override { return machine_.names(); }
  [[nodiscard]] Result<ClockState> clock_state() const override { return machine_.clock_state(); }
  [[nodiscard]] std::int64_t now() const override { return machine_.now(); }
  [[nodiscard]] Zone zone() const override { return machine_.zone(); }
  [[nodiscard]] std::uint64_t page_bytes() const override { return machine_.page_bytes(); }

 private:
  static std::string root(const char* folder) { return std::string(FIXTURES) + folder; }
  PosixHostFs machine_{{root("/proc"), root("/sys"), root("")}};
};

struct Scraped {
  std::set<std::string> series;
  Complaints complaints;
};

Scraped scrape(const std::string& name, const HostFs& host) {
  CollectorOptions options;
  options.cpu_info = true;
  for (const Collector& collector : all_collectors(options)) {
    if (collector.name != name) continue;
    Scraped out;
    const auto families = collector.collect(host, out.complaints);
    EXPECT_TRUE(families) << name << ": " << families.error().text;
    if (!families) return out;
    std::istringstream text(exposition_text(*families));
    for (std::string line; std::getline(text, line);) {
      if (!line.starts_with('#')) out.series.insert(line.substr(0, line.rfind(' ')));
    }
    return out;
  }
  ADD_FAILURE() << "no collector " << name;
  return {};
}

struct MalformedEntry {
  std::string collector;
  std::string path;
  std::string text;  // a line to append (kRows), or the whole file (kFiles)
};

// Rows that are too short, too long or otherwise malformed.
const std::vector<MalformedEntry> kRows{
    {"arp", "/proc/net/arp", "192.0.2.99 0x1 0x2\n"},
    {"cpu", "/proc/stat", "cpu77 1 2 many\n"},
    {"diskstats", "/proc/diskstats", "   8      99 sdzz 1 2\n"},
    {"filesystem", "/proc/1/mountinfo", "99 22 8:1 / /odd rw\n"},
    {"mdadm", "/proc/mdstat", "md99 : inactive super external:imsm\n       \n\n"},
    {"meminfo", "/proc/meminfo", "Odd: many kB\n"},
    {"netdev", "/proc/net/dev", "  odd0: 1 2 3\n"},
    {"netstat", "/proc/net/snmp", "Odd: A B C\nOdd: 1 2\n"},
    {"os", "/etc/os-release", "two words\n"},
    {"schedstat", "/proc/schedstat", "cpu77 1 2 3\n"},
    {"sockstat", "/proc/net/sockstat", "ODD inuse 1\n"},
    {"softnet", "/proc/net/softnet_stat", "00000001 00000002\n"},
    {"stat", "/proc/stat", "btime soon\n"},
    {"udp_queues", "/proc/net/udp", "  99: 0100007F:0035\n"},
    {"vmstat", "/proc/vmstat", "pgpgodd many\n"},
};

// Malformed files of devices and kernel subsystems.
const std::string kLong(5000, 'x');  // longer than a kernel page
const std::string kEdac = "/sys/devices/system/edac/mc/mc0/";
const std::string kHwmon = "/sys/devices/platform/coretemp.0/hwmon/hwmon1/";
const std::vector<MalformedEntry> kFiles{
    {"bonding", "/sys/class/net/bond0/lower_eno1/bonding_slave/mii_status", kLong},
    {"conntrack", "/proc/sys/net/netfilter/nf_conntrack_max", ""},
    {"conntrack", "/proc/net/stat/nf_conntrack", "(null)\n"},
    {"cpu", "/proc/cpuinfo", "(null)\n"},
    {"cpufreq", "/sys/devices/system/cpu/cpu0/cpufreq/scaling_cur_freq", "(null)\n"},
    {"diskstats", "/sys/block/sda/queue/rotational", "(null)\n"},
    {"dmi", "/sys/class/dmi/id/product_name", kLong},
    {"edac", kEdac + "ce_count", ""},
    {"entropy", "/proc/sys/kernel/random/poolsize", ""},
    {"hwmon", "/sys/class/hwmon/hwmon1/temp1_input", ""},
    {"hwmon", "/sys/class/hwmon/hwmon1/temp1_input", "(null)\n"},
    {"mdadm", "/sys/block/md127/md/raid_disks", ""},
    {"netclass", "/sys/class/net/lo/mtu", "(null)\n"},
    {"nvme", "/sys/class/nvme/nvme0/model", kLong},
    {"powersupplyclass", "/sys/class/power_supply/BAT0/energy_now", ""},
    {"pressure", "/proc/pressure/io", ""},
    {"rapl", "/sys/class/powercap/intel-rapl:0/energy_uj", "(null)\n"},
    {"selinux", "/sys/fs/selinux/avc/cache_threshold", ""},
    {"thermal_zone", "/sys/class/thermal/thermal_zone1/temp", ""},
    {"time", "/sys/devices/system/clocksource/clocksource0/current_clocksource", ""},
};

// These collectors read a single entry or no file, so they cannot return a partial result.
const std::set<std::string> kSingle{"filefd", "kernel_hung", "loadavg",  "systemd",
                                    "timex",  "uname",       "workloads"};

TEST(OddEntries, OnlyTheMalformedRowIsSkipped) {
  for (const MalformedEntry& odd : kRows) {
    EditedHost host;
    const Scraped before = scrape(odd.collector, host);
    host.files[odd.path] = host.read(odd.path).value() + odd.text;
    const Scraped after = scrape(odd.collector, host);
    if (odd.collector != "stat") {
      EXPECT_EQ(after.series, before.series) << odd.collector;
    }
    EXPECT_FALSE(after.series.empty()) << odd.collector;
    ASSERT_EQ(after.complaints.size(), 1U) << odd.collector;
    const std::string named = odd.text.substr(0, odd.text.find_first_of(": \n", 4));
    EXPECT_NE(after.complaints[0].find(named), std::string::npos) << after.complaints[0];
  }
}

TEST(OddEntries, OnlyTheMalformedFileIsSkipped) {
  for (const MalformedEntry& odd : kFiles) {
    EditedHost host;
    const Scraped before = scrape(odd.collector, host);
    host.files[odd.path] = odd.text;
    const Scraped after = scrape(odd.collector, host);
    EXPECT_EQ(before.complaints, Complaints()) << odd.collector;
    EXPECT_NE(after.series, std::set<std::string>()) << odd.path;
    EXPECT_LE(after.series.size(), before.series.size()) << odd.path;
    ASSERT_EQ(after.complaints.size(), 1U) << odd.path;
    const std::string named = odd.path.substr(odd.path.rfind('/') + 1);
    EXPECT_NE(after.complaints[0].find(named), std::string::npos) << after.complaints[0];
  }
}

TEST(OddEntries, EveryCollectorIsCovered) {
  std::set<std::string> tested = kSingle;
  tested.insert("textfile");  // handles each of its files separately
  for (const auto* odd : {&kRows, &kFiles}) {
    for (const MalformedEntry& each : *odd) tested.insert(each.collector);
  }
  std::set<std::string> all;
  for (const Collector& collector : all_collectors({})) all.insert(collector.name);
  EXPECT_EQ(tested, all);
}

TEST(OddEntries, TheNumberOfComplaintsIsBounded) {
  EditedHost host;
  std::string& text = host.files["/proc/net/arp"] = host.read("/proc/net/arp").value();
  for (int i = 0; i < 5000; ++i) text += "odd" + std::to_string(i) + "\n";
  EXPECT_EQ(scrape("arp", host).complaints.size(), kNamedMax + 1);
}

}  // namespace
}  // namespace muster::collector
