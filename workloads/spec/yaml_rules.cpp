#include "workloads/spec/yaml_rules.h"

#include <array>
#include <charconv>
#include <optional>

#include "base/io/absl_zones.h"
#include "base/quantity.h"
#include "workloads/spec/rules_validation.h"

namespace muster::workloads {
namespace {

constexpr std::array kForeignUpdate{
    ForeignKey{"max_parallel", "write maxSurge"},
    ForeignKey{"parallelism", "write maxSurge"},
    ForeignKey{"minReadySeconds", "write minReady, with a unit: 10s"},
    ForeignKey{"min_healthy_time", "write minReady"},
    ForeignKey{"progressDeadlineSeconds", "write deadline, with a unit: 10m"},
    ForeignKey{"progress_deadline", "write deadline"},
    ForeignKey{"auto_revert", "write onFailure: revert, or pause"},
    ForeignKey{"failure_action", "write onFailure: revert, or pause"},
    ForeignKey{"auto_promote", "write promote: auto, or manual"},
    ForeignKey{"rollingUpdate", "write what is in it without it"},
};
constexpr std::array kForeignScale{
    ForeignKey{"minReplicas", "write min"},
    ForeignKey{"maxReplicas", "write max"},
    ForeignKey{"targetCPUUtilizationPercentage", "write metrics: [{cpu: 80%}]"},
};
constexpr std::array kForeignJob{
    ForeignKey{"cron", "write schedule"},
    ForeignKey{"time_zone", "write timeZone"},
    ForeignKey{"concurrencyPolicy", "write overlap"},
    ForeignKey{"prohibit_overlap", "write overlap: forbid"},
    ForeignKey{"startingDeadlineSeconds", "write startingDeadline, with a unit: 1h"},
    ForeignKey{"activeDeadlineSeconds", "write timeout, with a unit: 2h"},
    ForeignKey{"backoffLimit", "write retries"},
    ForeignKey{"parallelism", "write parallel, beside on: every node"},
    ForeignKey{"suspend", "there is `muster job suspend`"},
    ForeignKey{"group", "this is a file for Nomad: a workload begins with name and command"},
};
constexpr std::array kForeignToleration{
    ForeignKey{"tolerationSeconds", "a taint is tolerated for ever or not at all: remove it"}};

std::optional<Millionths> read_amount(const YamlNode& from, bool percent) {
  std::string text;
  if (!from.read(text)) return std::nullopt;
  double value = 0;
  const char* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, value);
  const bool fits = error == std::errc() && std::string_view(end, last) == (percent ? "%" : "") &&
                    value <= kMeasuredMax;
  const std::optional<Millionths> read = fits ? millionths_of(value) : std::nullopt;
  if (!read)
    from.wrong(std::string(percent ? "expected a percentage such as 80%"
                                   : "expected a number from 0 to 1e12") +
               ", found " + in_quotes(text));
  return read.value_or(kMillion);
}

// Reads a plain number. A traffic measure also accepts values such as 5% and 200ms.
std::optional<Millionths> read_bound(const YamlNode& from, const Measure& measure) {
  std::string text;
  if (measure.kind != MeasureKind::Traffic || !from.read(text)) return read_amount(from, false);
  if (const auto time = parse_duration(text); time && measure.query == kTrafficResponseTime)
    return millionths_of(seconds(*time));
  if (measure.query != kTrafficErrors) return read_amount(from, false);
  const bool is_percent = text.ends_with('%');
  const Millionths share = read_amount(from, is_percent).value_or(0) / (is_percent ? 100 : 1);
  if (share > kMillion) from.wrong("this is a share from 0 to 1: write 0.05 or 5%");
  return share;
}

// Returns the percentage that is given with `cpu` or `memory`, and nothing for other measures.
std::optional<Millionths> read_measure(const YamlNode& item, Measure& out) {
  const YamlNode cpu = item.key("cpu");
  const YamlNode memory = item.key("memory");
  const YamlNode metric = item.key("metric");
  const YamlNode prometheus = item.key("prometheus");
  const YamlNode traffic = item.key("traffic");
  if (cpu.present() + memory.present() + metric.present() + prometheus.present() +
          traffic.present() !=
      1)
    item.wrong("write one of cpu, memory, metric, traffic and prometheus");
  if (traffic.present()) {
    out.kind = MeasureKind::Traffic;
    traffic.read(out.query);
  } else if (metric.present()) {
    out = {MeasureKind::Metric, "", "/metrics"};
    metric.read(out.query);
    item.key("path").read(out.place);
    item.key("port").read_number<std::uint16_t>(out.port, 1, 65535);
  } else if (prometheus.present()) {
    out.kind = MeasureKind::Prometheus;
    prometheus.key("url").read(out.place);
    prometheus.key("query").read(out.query);
  } else {
    out.kind = cpu.present() ? MeasureKind::Cpu : MeasureKind::Memory;
    return read_amount(cpu.present() ? cpu : memory, true);
  }
  return std::nullopt;
}

}  // namespace

void read_portion(const YamlNode& from, Portion& out) {
  std::string text;
  if (!from.read(text)) return;
  const char* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, out.value);
  out.percent = std::string_view(end, last) == "%";
  if (error != std::errc() || (end != last && !out.percent))
    from.wrong("expected a whole number, or a percentage such as 25%, found " + in_quotes(text));
}

void read_threshold(const YamlNode& from, Threshold& out) {
  std::string text;
  if (!from.read(text)) return;
  out.is_off = text == "off" || text == "false";  // YAML 1.1 tools convert off to false
  if (out.is_off) return;
  const char* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, out.percent);
  if (error != std::errc() || std::string_view(end, last) != "%" || out.percent < 1 ||
      out.percent > 99)
    from.wrong("expected a percentage from 1% to 99%, or off, found " + in_quotes(text));
}

void read_gates(const YamlNode& from, std::vector<Gate>& out) {
  for (const YamlNode& item :
       from.items(kMeasuresMax, "a list such as [{metric: errors_total, max: 1}]")) {
    Gate& gate = out.emplace_back();
    gate.max = read_measure(item, gate.measure);
    if (gate.max) continue;
    gate.min = read_bound(item.key("min"), gate.measure);
    gate.max = read_bound(item.key("max"), gate.measure);
  }
}

void read_targets(const YamlNode& from, std::vector<ScaleTarget>& out) {
  for (const YamlNode& item : from.items(kMeasuresMax, "a list such as [{cpu: 80%}]")) {
    ScaleTarget& one = out.emplace_back();
    const std::optional<Millionths> percent = read_measure(item, one.measure);
    one.target = percent ? *percent : read_bound(item.key("target"), one.measure).value_or(0);
  }
}

void read_tolerations(const YamlNode& from, std::vector<Toleration>& out) {
  for (const YamlNode& item : from.items(kTolerationsMax, "a list such as [gpu=yes:NoSchedule]")) {
    Toleration& one = out.emplace_back();
    std::string text;
    if (!item.is_mapping()) {
      if (item.read(text)) one = toleration_of(text);
      if (one.key.empty() && !text.starts_with('*'))
        item.wrong("has no key: write one, or \"*\" for all");
      continue;
    }
    item.foreign(kForeignToleration);
    item.key("key").read(one.key);
    item.key("value").read(one.value);
    item.key("effect").read(one.effect);
    item.key("operator").read(text);
    const bool exists = text == "Exists";
    if (!exists && !text.empty() && text != "Equal") item.wrong("its operator is Equal or Exists");
    if (exists ? !one.value.empty() : one.key.empty())
      item.wrong(exists ? "has a value, and operator Exists" : "has no key");
  }
}

void read_zone(const YamlNode& from, std::string& out) {
  if (!from.read(out)) return;
  if (const auto zone = load_zone(out); !zone) from.wrong(zone.error().text);
}

void add_foreign_key_hints(const YamlNode& document) {
  if (const YamlNode scale = document.key("scale"); scale.is_text() && !scale.is_blank())
    scale.wrong("is for an autoscaler: for a fixed number write replicas");
  if (const YamlNode strategy = document.key("strategy"); strategy.is_mapping())
    strategy.wrong("is about placement here: for rollouts write update");
  document.key("update").foreign(kForeignUpdate);
  document.key("scale").foreign(kForeignScale);
  document.key("job").foreign(kForeignJob);
}

void complete_job(const YamlNode& document, WorkloadSpec& spec) {
  if (!spec.job) return;
  if (const YamlNode schedule = document.key("job").key("schedule");
      schedule.is_blank() && schedule.is_text())
    schedule.wrong("is empty: write one, or remove the key to run it once");
  for (const char* key : {"replicas", "restart", "reschedule"}) {
    if (document.key(key).present())
      document.key(key).wrong(
          "has no meaning beside job: a run has one instance, or one on every node, and "
          "job.retries says how often it is tried again");
  }
  spec.restart.when = RestartWhen::Never;
}

}  // namespace muster::workloads
