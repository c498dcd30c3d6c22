#include "alerting/config/yaml_alerts.h"

#include <algorithm>
#include <array>
#include <utility>

#include "alerting/config/yaml_alert_parts.h"
#include "alerting/re2_whole_match.h"
#include "alerting/routing.h"
#include "base/io/absl_zones.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kItemsMax = 256;       // child routes, inhibit rules or time intervals
constexpr std::size_t kRoutesMax = 1024;     // in the whole tree
constexpr std::size_t kListEntriesMax = 64;  // labels, matchers or ranges in one list
constexpr std::size_t kEscalationsMax = 8;

constexpr std::array kForeign{
    ForeignKey{"groups", "PromQL is not supported: write rules, each with a series or a metric"}};

std::vector<std::string> read_names(const YamlNode& from, bool may_be_all) {
  std::vector<std::string> names;
  const std::vector<YamlNode> items = from.items(kListEntriesMax, "a list of names of labels");
  for (const YamlNode& item : items) {
    if (!item.read(names.emplace_back()) || valid_label_name(names.back())) continue;
    if (!may_be_all || names.back() != "...") {
      item.wrong(in_quotes(names.back()) + " is not a valid label name");
    } else if (items.size() > 1) {
      item.wrong("'...' means all labels, and must be the only item");
    }
  }
  return names;
}

class Reader {
 public:
  Reader(const ConfigReadOptions& reading, AlertingConfig& out)
      : reading_(reading), out_(out), values_(reading, out) {}

  void read(const YamlNode& root, const YamlNode& attachment) {
    root.foreign(kForeign);
    values_.read_attachment(root.key("templates"), attachment);
    read_clamped(values_.given(root.key("global"), "resolve_timeout"), out_.resolve_timeout, 1s,
                 24h * 30);
    read_receivers(root, values_, out_);
    // the second is the older name
    for (const char* key : {"time_intervals", "mute_time_intervals"}) {
      for (const YamlNode& item :
           root.key(key).items(kItemsMax, "a list of {name, time_intervals}"))
        named_intervals(item);
    }
    const YamlNode top = root.key("route");
    if (!out_.receivers.empty())
      top.require("it names the receivers: write route: {receiver: NAME}");
    if (top.present()) route(top, out_.route, true);
    for (const YamlNode& item : root.key("inhibit_rules").items(kItemsMax, "a list of rules")) {
      if (std::string title; item.has("name"))
        item.key("name").read(title);  // the name is only documentation
      out_.inhibit_rules.push_back({matchers(item, "source_"), matchers(item, "target_"),
                                    read_names(item.key("equal"), false)});
    }
    read_node_rules(root, reading_, whole_match_, out_);
  }

 private:
  // Reads a duration, and clamps it to the limits. Alertmanager files write "never" as a number of
  // years, and "at once" as 0s.
  void read_clamped(const YamlNode& from, Duration& out, Duration least, Duration most) {
    std::string text;
    if (!from.read(text)) return;
    const std::size_t unit = text.find_first_not_of("0123456789");
    const bool years = unit != 0 && unit != text.npos && text.substr(unit) == "y";
    const Result<Duration> written =
        years ? parse_duration(text.substr(0, unit) + "s") : parse_duration(text);
    // Such a short interval would flood the receiver. Alertmanager also refuses it.
    const bool floods = written && *written < least && least < 1s;
    if (!written || floods) return void(read_between(from, out, least, most));
    const Duration time = years ? std::min<Duration>(*written, 2s) / 1s * 365 * 24h : *written;
    out = std::clamp(time, least, most);
    if (out != time)
      values_.warn(from, "is beyond the limit, so " + duration_text(out) + " is used");
  }

  // Reads `matchers`, and the older keys `match` and `match_re`.
  Matchers matchers(const YamlNode& from, const std::string& prefix) {
    Matchers all = read_matcher_list(from.key(prefix + "matchers"), whole_match_);
    for (const MatchKind kind : {MatchKind::Equal, MatchKind::Regex}) {
      const bool regex = kind == MatchKind::Regex;
      for (const auto& [label, node] :
           from.key(prefix + (regex ? "match_re" : "match")).entries(kListEntriesMax)) {
        std::string value;
        if (!valid_label_name(label)) node.wrong("is not a valid label name");
        const bool is_null = node.is_blank() && !node.is_text();
        if (!is_null && !node.read(value)) continue;
        const Result<bool> tried = regex ? whole_match_("", value) : true;
        if (!tried) node.wrong(tried.error().text);
        // A regex is anchored, as in Alertmanager's route keys.
        all.push_back({label, kind, regex ? "^(?:" + value + ")$" : value});
      }
    }
    return all;
  }

  std::optional<std::size_t> receiver(const YamlNode& from) {
    std::string name;
    if (!from.read(name)) return std::nullopt;
    if (const Receiver* found = find_receiver(out_, name)) {
      return static_cast<std::size_t>(found - out_.receivers.data());
    }
    from.wrong("no receiver is called " + in_quotes(name));
    return std::nullopt;
  }

  std::vector<std::string> interval_names(const YamlNode& from) {
    std::vector<std::string> names;
    for (const YamlNode& item : from.items(kListEntriesMax, "a list of names of time intervals")) {
      if (item.read(names.emplace_back()) && !out_.time_intervals.contains(names.back())) {
        item.wrong("no time interval is called " + in_quotes(names.back()));
      }
    }
    return names;
  }

  void escalations(const YamlNode& from, std::vector<Escalation>& out) {
    if (from.present()) out.clear();
    for (const YamlNode& item : from.items(kEscalationsMax, "a list of {after, receiver}")) {
      Escalation& step = out.emplace_back();
      item.key("after").require("write how long to wait before escalating, such as 15m");
      item.key("receiver").require("write the receiver to escalate to");
      read_between(item.key("after"), step.after, 1s, 24h * 30);
      step.receiver = receiver(item.key("receiver")).value_or(0);
    }
  }

  // Pre: `out` has the settings that it inherits, and the key of its parent.
  void route(const YamlNode& from, Route& out, bool is_root) {
    if (++routes_ == kRoutesMax + 1)
      from.wrong("there are at most " + std::to_string(kRoutesMax) + " routes");
    out.matchers = matchers(from, "");
    if (!is_root) out.key += "/" + matchers_text(out.matchers);
    if (is_root)
      require_value(from, "receiver", "the top route gets the alerts that no other route matches");
    if (const auto own = receiver(values_.given(from, "receiver"))) {
      out.receivers = {*own};
      // A receiver without integrations is meant to notify nobody, so it inherits no escalation.
      if (out_.receivers[*own].integrations.empty()) out.escalate.clear();
    }
    out.duplicate_index = is_root ? 0 : seen_[{out.key, out.receivers}]++;
    if (const YamlNode group_by = from.key("group_by"); group_by.present()) {
      out.group_by = read_names(group_by, true);
      out.groups_by_default = false;
      out.group_by_all = out.group_by == std::vector<std::string>{"..."};
    }
    const YamlNode wait = values_.given(from, "group_wait");
    read_clamped(wait, out.group_wait, 0s, 24h);
    if (wait.present()) out.waits_by_default = false;
    const YamlNode between = values_.given(from, "group_interval");
    read_clamped(between, out.group_interval, 100ms, 24h * 30);
    if (between.present()) out.hurries_checks = false;
    read_clamped(values_.given(from, "repeat_interval"), out.repeat_interval, 100ms, 24h * 366);
    escalations(from.key("escalate"), out.escalate);
    values_.given(from, "continue").read(out.continues);
    out.mute_during = interval_names(from.key("mute_time_intervals"));
    out.active_during = interval_names(from.key("active_time_intervals"));
    const bool has_conditions = !out.matchers.empty() || out.continues ||
                                !out.mute_during.empty() || !out.active_during.empty();
    if (is_root && has_conditions) {
      from.wrong(
          "the top route takes every alert at any time: matchers, continue and time intervals "
          "belong in its child routes");
    }
    Route inherited = out;
    inherited.continues = false;
    for (const YamlNode& item : from.key("routes").items(kItemsMax, "a list of routes")) {
      route(item, out.routes.emplace_back(inherited), false);
    }
  }

  static void spans(const YamlNode& from, Result<Span> (*read)(std::string_view),
                    std::vector<Span>& out) {
    for (const YamlNode& item : from.items(kListEntriesMax, "a list")) {
      std::string text;
      if (item.read(text)) keep(item, read(text), out);
    }
  }
  static void keep(const YamlNode& from, const Result<Span>& span, std::vector<Span>& out) {
    if (span) out.push_back(*span);
    if (!span) from.wrong(span.error().text);
  }

  void interval(const YamlNode& from, TimeInterval& out) {
    for (const YamlNode& item :
         from.key("times").items(kListEntriesMax, "a list of {start_time, end_time}")) {
      std::string start;
      std::string end;
      item.key("start_time").read(start);
      item.key("end_time").read(end);
      keep(item, read_times(start, end), out.minutes);
    }
    spans(from.key("weekdays"), read_weekdays, out.weekdays);
    spans(from.key("days_of_month"), read_days, out.days);
    spans(from.key("months"), read_months, out.months);
    spans(from.key("years"), read_years, out.years);
    std::string location;
    if (!values_.given(from, "location").read(location)) return;
    const Result<Zone> zone = load_zone(location);
    if (zone) {
      out.zone = *zone;
    } else if (reading_.stored) {
      out_.warnings.push_back("this master takes UTC for a time interval of alerts: " +
                              zone.error().text);
    } else {
      from.key("location").wrong(zone.error().text);
    }
  }

  void named_intervals(const YamlNode& from) {
    std::string name;
    from.key("name").require("routes refer to a time interval by its name");
    from.key("name").read(name);
    const auto [at, fresh] = out_.time_intervals.try_emplace(name);
    if (!fresh) from.key("name").wrong(in_quotes(name) + " is listed twice");
    for (const YamlNode& item :
         from.key("time_intervals").items(kListEntriesMax, "a list of intervals")) {
      interval(item, at->second.emplace_back());
    }
  }

  const ConfigReadOptions& reading_;
  AlertingConfig& out_;
  AlertValues values_;
  WholeMatch whole_match_ = make_whole_match();
  // Counts the routes by key and receiver, for Route::duplicate_index.
  std::map<std::pair<std::string, std::vector<std::size_t>>, std::size_t> seen_;
  std::size_t routes_ = 0;
};

}  // namespace

void read_alerting_document(const YamlNode& root, const YamlNode& attachment,
                            const ConfigReadOptions& reading, AlertingConfig& out) {
  Reader(reading, out).read(root, attachment);
}

Matchers read_matcher_list(const YamlNode& from, const WholeMatch& whole_match) {
  Matchers all;
  for (const YamlNode& item :
       from.items(kListEntriesMax, R"(a list such as ['severity="critical"'])")) {
    std::string text;
    if (!item.read(text)) continue;
    const Result<Matchers> some = read_matchers(text, whole_match);
    if (some) all.insert(all.end(), some->begin(), some->end());
    if (!some) item.wrong(some.error().text);
  }
  return all;
}

Result<std::shared_ptr<const AlertingConfig>> read_alerting_config(
    std::string_view text, const ConfigReadOptions& reading) {
  // The size limit does not apply to a stored text: the text for nodes can have more quotes and
  // spaces than the original.
  if (text.size() > kAlertingConfigBytesMax && !reading.stored) {
    return fail(Code::InvalidArgument, reading.file + ": an alerting configuration has at most " +
                                           std::to_string(kAlertingConfigBytesMax) +
                                           " bytes, including its template files");
  }
  auto file = YamlFile::parse(text, reading.file, YamlDialect::Extended);
  if (!file) return tl::unexpected(file.error());
  const std::vector<YamlNode> parts = file->documents();
  if (parts.empty())
    return fail(Code::InvalidArgument, reading.file + ": the configuration is empty");
  const bool is_attached = parts.size() == 2 && parts[1].has("template_files");
  const YamlNode root = is_attached ? parts[0] : file->document();
  const YamlNode attachment = is_attached ? parts[1] : root.as_absent();
  if (file->is_extended() && !reading.stored && root.json(true).size() > kAlertingConfigBytesMax) {
    root.wrong("with its aliases written out it has more than " +
               std::to_string(kAlertingConfigBytesMax) + " bytes");
  }
  auto config = std::make_shared<AlertingConfig>();
  read_alerting_document(root, attachment, reading, *config);
  if (const std::vector<Error> errors = file->finish(); !errors.empty())
    return tl::unexpected(joined(errors));
  config->shown = root.json();
  if (const YamlNode files = attachment.key("template_files");
      files.is_mapping() && root.has("templates"))
    config->shown.insert(config->shown.size() - 1, R"(, "template_files": )" + files.json());
  config->secrets = secrets_in(*config);
  if (!reading.stored) {
    auto again = read_alerting_config(config->for_nodes,
                                      {reading.file + ", as nodes get it", reading.over_max, true});
    if (!again) return again;
  }
  return config;
}

}  // namespace muster::alerting
