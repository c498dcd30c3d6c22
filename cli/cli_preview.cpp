// `muster alerts preview`: replays a node's metric history to show when the rules of a file would
// have fired.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <set>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/runtime/posix_rules.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_alerts.h"
#include "cli/cli_answers.h"
#include "cli/cli_series.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using alerting::NodeRule;
using nlohmann::json;

struct PreviewArguments {
  std::string file;
  std::string node;
  std::string since = "24h";
};

struct RecordedHistory {
  std::map<WallTime, collector::Measured> values;
  WallTime now{};
  Duration step{};
};

bool reads(const std::vector<NodeRule>& rules, const std::string& series) {
  return std::any_of(rules.begin(), rules.end(), [&](const NodeRule& rule) {
    return std::any_of(
        rule.conditions.begin(), rule.conditions.end(),
        [&](const alerting::Condition& one) { return alerting::like(series, one.of.series); });
  });
}

// Reads the series that the rules use. Starts early enough that every rule's window is full at the
// start of the range `since`.
Result<RecordedHistory> read_recorded_history(const Meant& node, const std::vector<NodeRule>& rules,
                                              Duration since) {
  Duration lead{0};
  for (const NodeRule& rule : rules) {
    for (const alerting::Condition& one : rule.conditions)
      lead = std::max(lead, one.of.over + rule.pending_for);
  }
  const Duration whole = std::min(since + lead, kHistorySinceMax);
  const auto listed = ask_agent(node, "/v1/history/series");
  if (!listed) return tl::unexpected(listed.error());
  const auto first = ask_agent(node, "/v1/history?series=load1&since=1m").and_then(parse_history);
  if (!first) return tl::unexpected(first.error());
  RecordedHistory past{
      {},
      first->now,
      first->interval * (whole / first->interval / static_cast<int>(kHistoryPointsMax - 10) + 1)};
  for (const json& one : objects(read_json(*listed), "series")) {
    const std::string name = text(one, "name");
    if (!reads(rules, name)) continue;
    const auto read =
        ask_agent(node, "/v1/history?series=" + percent_encoded(name) +
                            "&since=" + duration_text(whole) + "&step=" + duration_text(past.step))
            .and_then(parse_history);
    if (!read) return tl::unexpected(read.error());
    for (const SeriesRead& series : read->series) {
      WallTime at = read->from;
      for (const float value : series.column.mean) {
        if (std::isfinite(value)) past.values[at][name] = value;
        at += std::chrono::ceil<WallTime::duration>(read->step);
      }
    }
  }
  return past;
}

Result<alerting::EvaluatorOptions> options_of(const Target& target, const std::string& name) {
  const auto answer = AgentClient(target).get("/v1/nodes");
  if (!answer) return tl::unexpected(answer.error());
  std::map<std::string, std::string> labels;
  std::string zone;
  for (const json& node : objects(read_json(*answer), "nodes")) {
    if (text(node, "name") != name) continue;
    zone = text(node, "zone");
    const json& own = field(node, "labels");
    for (auto one = own.begin(); own.is_object() && one != own.end(); ++one)
      labels[one.key()] = text(own, one.key().c_str());
  }
  return evaluator_options("preview", name, zone, labels);
}

json replay(alerting::Evaluator& evaluator, const RecordedHistory& past, WallTime from) {
  json all = json::array();
  std::map<std::string, std::size_t> open;  // indexes in `all`, by fingerprint
  for (const auto& [at, values] : past.values) {
    evaluator.evaluate(at, values, {});
    if (at < from) continue;
    std::map<std::string, std::size_t> before = std::exchange(open, {});
    for (const AlertRecord& alert : evaluator.firing()) {
      const std::string id = fingerprint(alert.labels);
      auto known = before.extract(id);
      open[id] = known ? known.mapped() : all.size();
      if (known) continue;
      AlertTexts labels = alert.labels;
      labels.erase("cluster");
      all.push_back({{"labels", labels},
                     {"annotations", alert.annotations},
                     {"starts", rfc3339(alert.starts_at)},
                     {"ends", nullptr}});
    }
    for (const auto& [id, place] : before) all[place]["ends"] = rfc3339(at);
  }
  return all;
}

// Returns the names of the rules that have a condition without any recorded values.
std::set<std::string> without_values(const std::vector<NodeRule>& rules,
                                     const RecordedHistory& past) {
  std::set<std::string_view> recorded;
  for (const auto& [at, values] : past.values) {
    for (const auto& [series, value] : values) recorded.insert(series);
  }
  std::set<std::string> names;
  for (const NodeRule& rule : rules) {
    for (const alerting::Condition& one : rule.conditions) {
      const auto is_read = [&](std::string_view series) {
        return alerting::like(series, one.of.series);
      };
      if (std::none_of(recorded.begin(), recorded.end(), is_read)) names.insert(rule.alert);
    }
  }
  return names;
}

std::string preview_text(const json& body) {
  TextTable table({"ALERT", "FROM", "UNTIL", "WHAT"});
  const auto alerts = objects(body, "alerts");
  for (const json& one : alerts) {
    table.add({text(field(one, "labels"), "alertname"), moment(one, "starts"),
               field(one, "ends").is_null() ? "now" : moment(one, "ends"),
               text(field(one, "annotations"), "summary")});
  }
  std::string out = alerts.empty() ? "nothing would have fired\n" : table.text();
  if (!field(body, "left_out").empty())
    out += "skipped, because the history lacks their metrics: " + words_in(body, "left_out") + "\n";
  if (!field(body, "without_values").empty())
    out += "the history has no values for: " + words_in(body, "without_values") + "\n";
  return out;
}

Exit preview(const Target& target, const PreviewArguments& from) {
  const auto since = parse_duration(from.since);
  if (!since)
    return complain({Code::InvalidArgument, "--since: " + since.error().text}, Exit::Usage);
  const auto file = read_alert_file(from.file);
  if (!file) return complain(file.error(), Exit::BadConfiguration);
  std::vector<NodeRule> rules;
  std::set<std::string> left_out;
  for (const NodeRule& rule : file->config->nodes.rules) {
    const auto of_metric = [](const alerting::Condition& one) { return one.of.series.empty(); };
    if (std::any_of(rule.conditions.begin(), rule.conditions.end(), of_metric)) {
      left_out.insert(rule.alert);
    } else {
      rules.push_back(rule);
    }
  }
  for (const NodeRule& rule : file->config->workload_rules) left_out.insert(rule.alert);
  const auto past = agent_of(target, from.node).and_then([&](const Meant& node) {
    return read_recorded_history(node, rules, *since);
  });
  if (!past) return complain(past.error(), exit_of(past.error().code));
  auto options = options_of(target, from.node);
  if (!options) return complain(options.error(), exit_of(options.error().code));
  options->interval = past->step;
  alerting::Evaluator evaluator(std::move(*options));
  evaluator.configure(rules);
  const json body{{"alerts", replay(evaluator, *past,
                                    past->now - std::chrono::ceil<WallTime::duration>(*since))},
                  {"left_out", left_out},
                  {"without_values", without_values(rules, *past)}};
  std::fputs((target.json() ? write_json(body) + "\n" : preview_text(body)).c_str(), stdout);
  return Exit::Done;
}

}  // namespace

void add_preview(CLI::App& alerts, Chosen& chosen) {
  const auto from = std::make_shared<PreviewArguments>();
  CLI::App* command = add_command(alerts, chosen, "preview",
                                  "Show when the rules of a file would have fired", from, preview);
  command->add_option("file,-f", from->file, "- is standard input")->type_name("FILE")->required();
  command->add_option("--node", from->node, "the node whose history is used")
      ->type_name(kNodeName)
      ->required();
  command->add_option("--since", from->since, "time range, ending now")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace muster::agent
