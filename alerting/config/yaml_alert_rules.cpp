// Reads the rules of the alerting configuration: rules that nodes evaluate, and rules on workloads.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "alerting/config/yaml_alert_parts.h"
#include "alerting/receivers/mustache_templates.h"
#include "alerting/rules.h"
#include "base/quantity.h"
#include "base/query/selector.h"
#include "base/text.h"
#include "collector/history/history_series.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kRulesMax = 1000;
constexpr std::size_t kConditionsMax = 4;
constexpr std::size_t kTextsMax = 8;  // labels of one rule; also its annotations
constexpr std::size_t kLabelBytesMax = 256;
constexpr std::size_t kPathsMax = 64;
constexpr std::size_t kSelectorBytesMax = 2048;
constexpr std::array<std::string_view, 4> kCounterSuffixes{"_total", "_count", "_sum", "_bucket"};
constexpr std::array<std::string_view, 4> kReservedLabels{"alertname", "cluster", "node", "zone"};
// In the order of the enum Take
constexpr std::array<std::string_view, 6> kTakes{"last", "mean", "min", "max", "rate", "trend"};
// In the order of the enum Missing
constexpr std::array<std::string_view, 3> kMissing{"keep", "end", "fire"};
constexpr std::array kForeign{
    ForeignKey{"expr", "PromQL is not supported: write a series or a metric, and above or below"}};

template <class Enum, std::size_t kCount>
void read_enum(const YamlNode& from, const std::array<std::string_view, kCount>& words, Enum& out) {
  std::string word;
  if (!from.read(word)) return;
  const auto found = std::find(words.begin(), words.end(), word);
  if (found != words.end()) return void(out = static_cast<Enum>(found - words.begin()));
  from.wrong("expected one of " + join(words, ", ") + ", found " + in_quotes(word));
}

std::string unit_of(const Measure& measure) {
  const collector::SeriesKind* kind = collector::kind_of(measure.series);
  std::string unit(kind != nullptr ? kind->unit : "");
  if (measure.metric.ends_with("_bytes") || measure.metric.ends_with("_bytes_total"))
    unit = "bytes";
  if (measure.metric.ends_with("_seconds")) unit = "s";
  if (measure.metric.ends_with("_ratio")) unit = "ratio";
  if (measure.take != Aggregation::Rate) return unit;
  // The rate is in seconds per second, such as 80% of a core.
  if (measure.metric.ends_with("_seconds_total")) return "";
  return unit == "bytes" ? "bytes/s" : unit.empty() ? "1/s" : "";
}

std::optional<double> number_in(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool good =
      error == std::errc() && end == text.data() + text.size() && std::isfinite(value);
  return good ? std::optional(value) : std::nullopt;
}

// Reads a threshold such as 0.9, 90%, 10GiB or 14d, and converts it to the unit of the measure.
std::optional<double> read_threshold(const YamlNode& from, const Measure& measure) {
  std::string written;
  if (!from.read(written)) return std::nullopt;
  const std::string unit = unit_of(measure);
  std::string_view text = written;
  if (const auto plain = number_in(text)) {
    const bool is_share = unit == "ratio" && measure.take != Aggregation::Trend &&
                          !measure.series.empty() && measure.series != "muster_cpu";
    if (is_share && *plain > 1) from.wrong("this is a share from 0 to 1: write " + written + "%");
    return plain;
  }
  const bool any = !measure.metric.empty() && unit.empty();
  if (text.ends_with('%') && (any || unit == "ratio" || unit.empty())) {
    text.remove_suffix(text.ends_with(" %") ? 2 : 1);
    if (const auto percent = number_in(text)) return *percent / 100;
  }
  const double sign = text.starts_with('-') ? -1 : 1;
  text.remove_prefix(sign < 0 ? 1 : 0);
  if (const auto time = parse_duration(text); time && (any || unit == "s"))
    return sign * seconds(*time);
  if (unit == "bytes/s" && text.ends_with("/s")) text.remove_suffix(2);
  if (const auto size = parse_size(text); size && (any || unit.starts_with("bytes")))
    return sign * static_cast<double>(*size);
  const char* other = unit == "ratio"             ? ", or a share such as 90%"
                      : unit == "s"               ? ", or a duration such as 14d"
                      : unit.starts_with("bytes") ? ", or a size such as 10GiB"
                                                  : "";
  from.wrong(std::string("expected a number") + other + ", found " + in_quotes(written));
  return std::nullopt;
}

// Moves the matchers in braces from the end of `out.series` to `out.matchers`.
Status take_series_matchers(const WholeMatch& whole_match, Measure& out) {
  const std::size_t brace = out.series.find('{');
  if (brace == std::string::npos || !out.series.ends_with('}')) return {};
  const auto matchers = read_matchers(std::string_view(out.series).substr(brace), whole_match);
  if (!matchers) return tl::unexpected(matchers.error());
  std::string series = out.series.substr(0, brace);
  if (collector::kind_of(series) == nullptr && collector::kind_of(series + ":*") != nullptr)
    series += ":*";
  const bool is_of_mounts = series.starts_with("filesystem_") || series.starts_with("mount_");
  const bool has_devices = series.find(':') != std::string::npos;
  for (const Matcher& one : *matchers) {
    if ((has_devices && one.label == "device") ||
        (is_of_mounts && (one.label == "mountpoint" || one.label == "fstype")))
      continue;
    return fail(Code::InvalidArgument, "this series has no label " + in_quotes(one.label) +
                                           ": it has " +
                                           (is_of_mounts  ? "device, mountpoint and fstype"
                                            : has_devices ? "device"
                                                          : "none"));
  }
  out.series = std::move(series);
  out.matchers = *matchers;
  return {};
}

// A `stored` configuration may have invalid matchers, because an earlier release accepted any
// matcher as a part of the device name.
void read_series(const YamlNode& from, const WholeMatch& whole_match, bool stored, Measure& out) {
  if (!from.read(out.series)) return;
  if (const Status taken = take_series_matchers(whole_match, out); !taken && !stored)
    return from.wrong(taken.error().text);
  if (collector::kind_of(out.series) != nullptr) return;
  if (collector::kind_of(out.series + ":*") != nullptr) {
    return from.wrong("there is one series for each device: write " + in_quotes(out.series + ":*") +
                      ", or a device name in place of *");
  }
  from.wrong("no series is called " + in_quotes(out.series) +
             ": `muster history NODE` lists them; for a name on /metrics write metric");
}

void read_metric(const YamlNode& from, const WholeMatch& whole_match, Measure& out) {
  std::string text;
  if (!from.read(text)) return;
  const std::size_t brace = std::min(text.find('{'), text.size());
  out.metric = text.substr(0, brace);
  std::string name = out.metric;
  std::replace(name.begin(), name.end(), ':', '_');
  if (!valid_label_name(name) || (brace < text.size() && !text.ends_with('}'))) {
    return from.wrong(R"(expected NAME or NAME{LABEL="VALUE"}, and no PromQL beyond that, found )" +
                      in_quotes(text));
  }
  const auto matchers = read_matchers(std::string_view(text).substr(brace), whole_match);
  if (matchers) out.matchers = *matchers;
  if (!matchers) from.wrong(matchers.error().text);
}

// The sampler converts a counter to a rate automatically, so `take: rate` is the mean of those
// rates.
void read_sampled_metric(const YamlNode& from, const YamlNode& condition,
                         const WholeMatch& whole_match, Measure& out) {
  muster::Measure& sampled =
      out.sampled.emplace(muster::Measure{MeasureKind::Metric, "", "/metrics"});
  condition.key("port").read_number<std::uint16_t>(sampled.port, 1, 65535);
  if (condition.key("path").read(sampled.place) &&
      (!sampled.place.starts_with('/') || sampled.place.size() > kLabelBytesMax ||
       !one_line_text(sampled.place) || sampled.place.find_first_of(" #") != std::string::npos))
    condition.key("path").wrong("is not a path: begin it with /, without blanks");
  if (!from.read(sampled.query)) return;
  const Result<Selector> selector = parse_selector(sampled.query, true);
  if (!selector || sampled.query.size() > kSelectorBytesMax) {
    return from.wrong(R"(expected NAME or NAME{LABEL="VALUE"}, with =, !=, =~ or !~, found )" +
                      in_quotes(sampled.query));
  }
  for (const Constraint& pattern : selector->patterns) {
    if (const auto tried = whole_match("", pattern.value); !tried) from.wrong(tried.error().text);
  }
  out.metric = selector->name;
  const auto has_suffix = [&](std::string_view suffix) { return out.metric.ends_with(suffix); };
  if (out.take == Aggregation::Rate && std::ranges::none_of(kCounterSuffixes, has_suffix))
    from.wrong("take: rate needs a counter, whose name ends in _total, _count, _sum or _bucket");
}

void read_traffic(const YamlNode& from, Measure& out) {
  muster::Measure& sampled = out.sampled.emplace(muster::Measure{MeasureKind::Traffic});
  if (from.read(sampled.query) && !is_traffic_query(sampled.query))
    from.wrong("expected requests, errors or responseTime, found " + in_quotes(sampled.query));
  if (out.take == Aggregation::Rate) from.wrong("is already a rate or a mean: write take: mean");
  out.metric = sampled.query == kTrafficErrors         ? "errors_ratio"
               : sampled.query == kTrafficResponseTime ? "response_seconds"
                                                       : "requests";
}

// Returns the unit of a condition in a workload rule.
std::string sampled_unit(const Condition& condition) {
  const Measure& of = condition.of;
  if (condition.per) return of.metric.ends_with("_seconds_sum") ? "s" : "ratio";
  if (of.metric.ends_with("_total") || of.metric.ends_with("_count") || of.metric == "requests")
    return unit_of({.metric = of.metric, .take = Aggregation::Rate});
  return unit_of({.metric = of.metric});
}

// Gives each measure of the rule a unique name, under which the evaluator looks up its value.
void complete_workload_rule(NodeRule& rule) {
  rule.unit = sampled_unit(rule.conditions.front());
  rule.labels.set("workload", rule.workload);
  const auto complete = [&](Measure& measure) {
    if (!measure.sampled) return;
    const muster::Measure& sampled = *measure.sampled;
    measure.metric =
        rule.workload + " " + std::to_string(sampled.port) + sampled.place + " " + sampled.query;
    if (measure.take == Aggregation::Rate) measure.take = Aggregation::Mean;
  };
  for (Condition& condition : rule.conditions) {
    complete(condition.of);
    if (condition.per) complete(*condition.per);
  }
}

struct RuleReader {
  const ConfigReadOptions& reading;
  const WholeMatch& whole_match;
  bool is_on_workload;

  void window(const YamlNode& from, Measure& out) const {
    const YamlNode over = from.key("over");
    const YamlNode ahead = from.key("ahead");
    read_enum(from.key("take"), kTakes, out.take);
    if (read_between(over, out.over, 1s, 24h * 31) && out.over > reading.over_max) {
      over.wrong(duration_text(out.over) + " is beyond history.keep, " +
                 duration_text(reading.over_max));
    }
    read_between(ahead, out.ahead, 0s, 24h * 366);
    if (out.take != Aggregation::Last)
      over.require("write the length of the time window, such as 5m");
    if (out.take == Aggregation::Last && over.present())
      over.wrong("needs take: mean, min, max, rate or trend");
    if (out.take == Aggregation::Trend)
      ahead.require("write how far ahead to extrapolate, such as 4h");
    if (out.take != Aggregation::Trend && ahead.present()) ahead.wrong("needs take: trend");
  }

  void node_measure(const YamlNode& from, Measure& out) const {
    for (const char* key : {"traffic", "per", "path", "port"}) {
      if (from.key(key).present()) from.key(key).wrong("needs `workload` in the rule");
    }
    read_series(from.key("series"), whole_match, reading.stored, out);
    read_metric(from.key("metric"), whole_match, out);
    if (from.key("series").present() == from.key("metric").present())
      from.wrong("expected either series or metric");
    window(from, out);
  }

  void workload_measures(const YamlNode& from, Condition& out) const {
    const YamlNode per = from.key("per");
    if (from.key("series").present())
      from.key("series").wrong("is only for node rules: with `workload`, write metric or traffic");
    if (from.key("metric").present() == from.key("traffic").present())
      from.wrong("expected either metric or traffic");
    window(from, out.of);
    if (from.key("traffic").present()) {
      if (per.present()) per.wrong("needs metric");
      return read_traffic(from.key("traffic"), out.of);
    }
    if (per.present()) read_sampled_metric(per, from, whole_match, out.per.emplace(out.of));
    read_sampled_metric(from.key("metric"), from, whole_match, out.of);
  }

  // Returns a measure that has the unit of the condition's thresholds.
  [[nodiscard]] Measure scale_of(const Condition& condition) const {
    if (!is_on_workload) return condition.of;
    if (condition.per) return {.metric = "quotient"};  // allows any unit
    const bool is_counter = condition.of.metric.ends_with("_total");
    return {.metric = condition.of.metric,
            .take = is_counter ? Aggregation::Rate : Aggregation::Last};
  }

  [[nodiscard]] Condition condition(const YamlNode& from) const {
    Condition out;
    from.foreign(kForeign);
    is_on_workload ? workload_measures(from, out) : node_measure(from, out.of);
    out.above = read_threshold(from.key("above"), scale_of(out));
    out.below = read_threshold(from.key("below"), scale_of(out));
    const bool is_share = out.of.sampled && out.of.sampled->kind == MeasureKind::Traffic &&
                          out.of.sampled->query == kTrafficErrors;
    if (is_share && out.above.value_or(out.below.value_or(0)) > 1)
      from.wrong("errors is a share from 0 to 1: write 0.05 or 5%");
    if (from.key("above").present() == from.key("below").present())
      from.wrong("expected either above or below");
    return out;
  }

  static void texts(const YamlNode& from, NodeRule& out) {
    for (const auto& [name, node] : from.key("labels").entries(kTextsMax)) {
      std::string value;
      node.read(value);
      const bool own = std::find(kReservedLabels.begin(), kReservedLabels.end(), name) !=
                           kReservedLabels.end() ||
                       (name == "workload" && !out.workload.empty());
      if (own || !valid_label_name(name))
        node.wrong(own ? "muster sets this label itself" : "is not a valid label name");
      if (value.find("{{") != value.npos)
        node.wrong("a label cannot be a template: each value would be a different alert");
      if (value.size() > kLabelBytesMax)
        node.wrong("has more than " + std::to_string(kLabelBytesMax) + " bytes");
      if (!value.empty()) out.labels.set(name, value);
    }
    const Measure& first = out.conditions.front().of;
    const auto known = [&](const std::string& name) {
      // a metric's labels are unknown here
      if (!first.metric.empty()) return valid_label_name(name);
      return name == "value" || out.labels.contains(name) ||
             (name == "device" && first.series.find(':') != std::string::npos) ||
             std::find(kReservedLabels.begin(), kReservedLabels.end(), name) !=
                 kReservedLabels.end();
    };
    for (const auto& [name, node] : from.key("annotations").entries(kTextsMax)) {
      if (!valid_label_name(name)) node.wrong("is not a valid annotation name");
      std::string text;
      if (!node.read(text)) continue;
      out.annotations.set(name, text);
      if (const Status good = check_annotation(text, known); !good) node.wrong(good.error().text);
    }
    if (out.annotations.contains("summary")) return;
    const bool each = first.series.find(':') != std::string::npos;
    const std::string what = first.metric + first.series.substr(0, first.series.find(':'));
    if (const std::optional<Measure>& per = out.conditions.front().per; !out.workload.empty()) {
      const bool is_traffic = first.sampled && first.sampled->kind == MeasureKind::Traffic;
      return out.annotations.set("summary", (is_traffic ? first.sampled->query : what) +
                                                (per ? " per " + per->metric : "") +
                                                " of {{workload}}: {{value}}");
    }
    out.annotations.set("summary",
                        what + (each ? " of {{device}}" : "") + " on {{node}}: {{value}}");
  }

  [[nodiscard]] NodeRule rule(const YamlNode& from) const {
    NodeRule out;
    const YamlNode name = from.key("alert");
    name.require("write the alert's name, such as MemoryShort");
    if (name.read(out.alert) && !valid_label_name(out.alert))
      name.wrong("expected letters, digits and _");
    if (const BuiltinAlert* builtin = find_builtin(out.alert);
        builtin != nullptr && builtin->source != BuiltinAlert::Source::SharedName) {
      name.wrong("the cluster itself has an alert of this name");
    }
    if (from.key("workload").read(out.workload) && !valid_name(out.workload))
      from.key("workload").wrong(in_quotes(out.workload) + " is not the name of a workload");
    if (is_on_workload && from.key("nodes").present())
      from.key("nodes").wrong("cannot be used with `workload`: the rule sums over all instances");
    out.conditions.push_back(condition(from));
    const YamlNode more = from.key("and");
    if (more.present() && !more.is_list()) out.conditions.push_back(condition(more));
    if (more.is_list()) {
      for (const YamlNode& item : more.items(kConditionsMax, "a list"))
        out.conditions.push_back(condition(item));
    }
    const Condition& first = out.conditions.front();
    out.unit = unit_of(first.of);
    out.clear = read_threshold(from.key("clear"), scale_of(first));
    if (out.clear &&
        ((first.above && out.clear > first.above) || (first.below && out.clear < first.below))) {
      from.key("clear").wrong(
          "the alert would resolve as soon as it fires: write a value on the healthy side of the "
          "threshold");
    }
    read_between(from.key("for"), out.pending_for, 0s, 24h * 31);
    read_between(from.key("keep_firing_for"), out.keep_firing_for, 0s, 24h * 31);
    read_enum(from.key("missing"), kMissing, out.missing);
    out.missing_max = std::max(out.missing_max, 2 * out.pending_for);
    out.nodes = read_matcher_list(from.key("nodes"), whole_match);
    texts(from, out);
    if (is_on_workload) complete_workload_rule(out);
    return out;
  }
};

}  // namespace

void read_node_rules(const YamlNode& root, const ConfigReadOptions& reading,
                     const WholeMatch& whole_match, AlertingConfig& out) {
  const YamlNode rules = root.key("rules");
  const YamlNode certificates = root.key("certificates");
  std::string node_rules_json;  // the node rules, as JSON
  for (const YamlNode& item : rules.items(kRulesMax, "a list of rules")) {
    const bool is_on_workload = item.key("workload").present();
    (is_on_workload ? out.workload_rules : out.nodes.rules)
        .push_back(RuleReader{reading, whole_match, is_on_workload}.rule(item));
    if (!is_on_workload) node_rules_json += (node_rules_json.empty() ? "" : ", ") + item.json();
  }
  root.key("builtin_rules").read(out.nodes.builtin);
  if (reading.stored && root.key("node_labels").present()) {
    Labels& labels = out.nodes.node_labels.emplace();
    for (const auto& [name, node] : root.key("node_labels").entries(kYamlKeysMax)) {
      std::string value;
      if (node.read(value)) labels.set(name, value);
    }
  }
  for (const YamlNode& item : certificates.items(kPathsMax, "a list of paths")) {
    std::string& path = out.nodes.certificates.emplace_back();
    if (item.read(path) && (!path.starts_with('/') || !one_line_text(path)))
      item.wrong("expected an absolute path");
  }
  out.for_nodes = R"({"builtin_rules": )" + std::string(out.nodes.builtin ? "true" : "false") +
                  R"(, "certificates": )" + certificates.json() + R"(, "rules": )" +
                  (out.workload_rules.empty() ? rules.json() : "[" + node_rules_json + "]") + "}";
}

}  // namespace muster::alerting
