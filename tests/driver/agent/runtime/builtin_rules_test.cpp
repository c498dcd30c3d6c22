// Tests that the built-in rules fire on the same values as dashboards/prometheus/node_alerts.yml.
//
// Each case runs in muster's evaluator. promtool then verifies that Prometheus has the same alerts,
// minute for minute.
#include "alerting/node/builtin_rules.h"

#include <cstdlib>
#include <fstream>
#include <set>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "alerting/node/evaluator.h"
#include "base/json_text.h"
#include "collector/history/history_series.h"

namespace muster::alerting {
namespace {

using nlohmann::json;
using Pairs = std::vector<std::pair<std::string, std::string>>;

struct Line {  // a series with the value begin + step * minute
  std::string name;
  Pairs labels;
  double begin = 0;
  double step = 0;
  double jump = 0;  // added from minute 30 on
  [[nodiscard]] double at(int minute) const {
    return begin + step * minute + (minute >= 30 ? jump : 0);
  }
};
struct Case {
  std::vector<Line> lines;
  int minutes = 40;
};

const Pairs kRoot{{"device", "/dev/sda1"}, {"fstype", "ext4"}, {"mountpoint", "/"}};

// Returns cases whose values are `by` times a rule's threshold. Below 1, the threshold is not
// reached.
std::vector<Case> cases(double by) {
  const auto cpu = [](const char* mode, double share) {
    return Line{"node_cpu_seconds_total", {{"cpu", "0"}, {"mode", mode}}, 0, 60 * share};
  };
  const auto disk = [](const char* left, const char* all, double begin, double step,
                       double readonly = 0) {
    return Case{{{left, kRoot, begin, step},
                 {all, kRoot, 1000},
                 {"node_filesystem_readonly", kRoot, readonly}},
                step == 0 ? 40 : 400};
  };
  const char* space = "node_filesystem_avail_bytes";
  const char* size = "node_filesystem_size_bytes";
  const Pairs eth{{"device", "eth0"}};
  const double bad = by > 1 ? 1 : 0;
  return {
      {{cpu("user", 0.9 * by),
        cpu("idle", (1 - 0.9 * by) / 2),
        cpu("steal", (1 - 0.9 * by) / 2),
        {"node_load1", {}, 2 * by}}},
      {{{"node_memory_MemTotal_bytes", {}, 1000},
        {"node_memory_MemAvailable_bytes", {}, 1000 - 900 * by},
        {"node_vmstat_pgmajfault", {}, 0, 500 * 60 * by},
        {"node_pressure_memory_stalled_seconds_total", {}, 0, 6 * by},
        {"node_vmstat_oom_kill", {}, 3, bad},
        {"node_disk_io_time_weighted_seconds_total", {{"device", "sda"}}, 0, 600 * by},
        {"node_filefd_allocated", {}, 800 * by},
        {"node_filefd_maximum", {}, 1000}}},
      disk(space, size, 50 / by, 0),
      disk(space, size, 30 / by, 0),
      disk(space, size, 10, 0, 1),
      disk(space, size, 700, -1.01 * bad),
      disk(space, size, 520, -1.01 * by),
      disk(space, size, 390, -0.2 * by),
      disk("node_filesystem_files_free", "node_filesystem_files", 30 / by, 0),
      disk("node_filesystem_files_free", "node_filesystem_files", 700, -1.01 * bad),
      {{{"node_filesystem_device_error", kRoot, bad},
        {"node_textfile_scrape_error", {}, bad},
        {"node_network_receive_errs_total", eth, 0, 10 * by},
        {"node_network_receive_packets_total", eth, 0, 1000},
        {"node_network_transmit_errs_total", eth, 0, 10 * by},
        {"node_network_transmit_packets_total", eth, 0, 1000},
        {"node_bonding_slaves", {{"master", "b0"}}, 2},
        {"node_bonding_active", {{"master", "b0"}}, 2 - bad},
        {"node_nf_conntrack_entries", {}, 750 * by},
        {"node_nf_conntrack_entries_limit", {}, 1000}}},
      {{{"node_timex_offset_seconds", {}, 0.05 * by},
        {"node_timex_sync_status", {}, 0},
        {"node_timex_maxerror_seconds", {}, 15 + bad}}},
      {{{"node_filesystem_readonly", kRoot, 0, 0, bad},
        {"node_boot_time_seconds", {}, 1000, 0, 1800 * bad},
        {"node_time_seconds", {}, 1010, 60}}},
      {{{space, kRoot, 10 / by}, {size, kRoot, 1000}, {"node_filesystem_readonly", kRoot, 0}}, 400},
      {{{"node_timex_offset_seconds", {}, -0.5, (1 - by) / 100}}},
      {{{"node_md_disks_required", {{"device", "md0"}}, 2},
        {"node_md_disks", {{"device", "md0"}, {"state", "active"}}, 2 - bad},
        {"node_md_disks", {{"device", "md0"}, {"state", "failed"}}, bad},
        {"node_systemd_unit_state", {{"name", "a.service"}, {"state", "failed"}}, bad},
        {"node_systemd_service_restart_total", {{"name", "a.service"}}, 0, by * 2 / 15}}}};
}

json input_of(const Case& one) {
  json all = json::array();
  for (const Line& line : one.lines) {
    std::string series = line.name + R"({job="node",instance="n1")";
    for (const auto& [name, value] : line.labels)
      series.append(",").append(name).append("=\"").append(value).append("\"");
    std::string values;
    for (int minute = 0; minute <= one.minutes; ++minute)
      values += write_json(line.at(minute)) + " ";
    values.pop_back();
    all.push_back({{"series", series + "}"}, {"values", values}});
  }
  return all;
}

Families families_at(const Case& one, int minute) {
  Families families;
  for (const Line& line : one.lines) {
    if (families.empty() || families.back().name != line.name)
      families.push_back({line.name, "", MetricType::Untyped, {}});
    if (line.step < 0 || line.name == "node_timex_offset_seconds")
      families.back().type = MetricType::Gauge;
    families.back().samples.push_back({line.labels, line.at(minute)});
  }
  return families;
}

json expectations_of(const Case& one, std::set<std::string>& fired) {
  Evaluator evaluator(
      {.own = {{"node", "n1"}}, .node_labels = {}, .interval = std::chrono::minutes(1)});
  evaluator.configure(builtin_rules());
  collector::SeriesReader reader;
  json all = json::array();
  for (int minute = 0; minute <= one.minutes; ++minute) {
    const Families families = families_at(one, minute);
    const std::chrono::minutes at(minute + 1000);
    evaluator.evaluate(WallTime(at), reader.read(families, Instant(at)), families);
    // Skip the start: Prometheus computes a rate over an incomplete window, and a trend from any
    // two samples.
    if (minute < (one.minutes > 40 ? 245 : 36)) continue;
    json samples = json::array();
    for (const AlertRecord& alert : evaluator.firing()) {
      const std::string labels = "{alertname=\"" + std::string(alert.labels.at("alertname")) +
                                 "\",severity=\"" + std::string(alert.labels.at("severity")) +
                                 "\"}";
      samples.push_back({{"labels", labels}, {"value", 1}});
      fired.insert(labels);
    }
    all.push_back({{"expr", R"(count by (alertname, severity) (ALERTS{alertstate="firing"}))"},
                   {"eval_time", std::to_string(minute) + "m"},
                   {"exp_samples", samples}});
  }
  return all;
}

TEST(BuiltinRules, FireOnTheSameValuesAsPrometheus) {
  json tests = json::array();
  std::set<std::string> fired;
  for (const double by : {0.98, 1.02}) {
    for (const Case& one : cases(by)) {
      tests.push_back({{"name", one.lines.front().name + " " + std::to_string(tests.size())},
                       {"interval", "1m"},
                       {"input_series", input_of(one)},
                       {"promql_expr_test", expectations_of(one, fired)}});
    }
  }
  EXPECT_EQ(fired.size(), builtin_rules().size() - 1)
      << "each has a case; the clock's skew has two rules";
  const std::string path =
      testing::TempDir() + "muster-builtin-" + std::to_string(::getpid()) + ".yml";
  std::ofstream(path) << write_json(
      {{"rule_files", {PROMETHEUS_RULES "/node_rules.yml", PROMETHEUS_RULES "/node_alerts.yml"}},
       {"evaluation_interval", "1m"},
       {"group_eval_order", {"node.rules", "node.alerts"}},
       {"tests", tests}});
  EXPECT_EQ(std::system(("promtool test rules " + path).c_str()),
            0);  // NOLINT(cert-env33-c): no outside input
  EXPECT_EQ(std::remove(path.c_str()), 0);
}

TEST(BuiltinRules, HaveTheSameNamesAsThePrometheusRules) {
  std::set<std::string> theirs;
  std::ifstream file(PROMETHEUS_RULES "/node_alerts.yml");
  for (std::string word; file >> word;) {
    if (word == "alert:" && file >> word) theirs.insert(word);
  }
  std::set<std::string> ours;
  for (const NodeRule& rule : builtin_rules()) ours.insert(rule.alert);
  EXPECT_EQ(ours, theirs);
}

}  // namespace
}  // namespace muster::alerting
