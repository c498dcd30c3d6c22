// muster silence: alerts that nobody wants to hear of for a while.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "alerting/availability_rules.h"
#include "alerting/matchers.h"
#include "alerting/node/builtin_rules.h"
#include "alerting/re2_whole_match.h"
#include "alerting/rules.h"
#include "alerting/silences.h"
#include "api/query.h"
#include "base/io/absl_zones.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct SilenceArguments {
  std::vector<std::string> matchers;
  std::string duration = "1h";
  std::string comment;
  std::string id;
  std::string start;
  bool downtime = false;
  std::string during;
};

std::string matchers_text(const json& silence) {
  std::string text;
  const auto matchers = silence.find("matchers");
  if (matchers == silence.end()) return text;
  for (const json& one : *matchers) {
    text += (text.empty() ? "" : " ") + word(one, "label") + word(one, "op") + word(one, "value");
  }
  return text;
}

std::string downtime_text(const json& silence) {
  if (!yes(silence, "downtime")) return "-";
  const std::string during = text(silence, "during");
  return "from " + text(silence, "starts") + (during.empty() ? "" : ", during " + during);
}

Exit list(const Target& target, const SilenceArguments&) {
  return print_answer(target, "/v1/silences", [](const std::string& text) {
    const json body = read_json(text);
    if (!body.is_object() || !body.contains("silences")) return std::optional<std::string>();
    TextTable table({"ID", "STATE", "UNTIL", "BY", "ALERTS", "DOWNTIME", "COMMENT"});
    for (const json& one : body["silences"]) {
      table.add({word(one, "id"), word(one, "state"), word(one, "ends"),
                 actor_text(one, "created_by", "created_by_description"), matchers_text(one),
                 downtime_text(one), word(one, "comment")});
    }
    table.drop_unused({"DOWNTIME"});
    return std::optional(table.text());
  });
}

Result<Matcher> matcher_of(const std::string& text) {
  return alerting::split_matcher(text).and_then([](const alerting::WrittenMatcher& written) {
    return alerting::read_matcher(written, alerting::make_whole_match());
  });
}

void warn(const std::string& text) { std::fprintf(stderr, "muster: warning: %s\n", text.c_str()); }

// The labels of all rules and of what fires. An agent that does not say is as good as none.
std::vector<json> known_labels(const Target& target) {
  const auto ask = [&](const char* path) {
    return read_json(AgentClient(target).get(path).value_or("{}"));
  };
  std::vector<json> all;
  for (const alerting::NodeRule& rule : alerting::builtin_rules())
    all.push_back({{"alertname", rule.alert}});
  for (const json& rule : objects(field(ask("/v1/alerts/document"), "document"), "rules")) {
    all.push_back({{"alertname", text(rule, "alert")}});
    all.push_back(field(rule, "labels"));
  }
  for (const json& one : objects(ask("/v1/alerts"), "alerts")) all.push_back(field(one, "labels"));
  return all;
}

void say_doubts(const Target& target, const SilenceRecord& silence) {
  const alerting::WholeMatch whole_match = alerting::make_whole_match();
  std::vector<json> known;
  for (const Matcher& matcher : silence.matchers) {
    const std::string doubt = alerting::doubt_of(matcher, whole_match);
    if (doubt.empty()) continue;
    if (known.empty()) known = known_labels(target);
    const bool met = std::any_of(known.begin(), known.end(), [&](const json& labels) {
      const std::string value = text(labels, matcher.label.c_str());
      return !value.empty() && alerting::matches(matcher, value, whole_match);
    });
    if (!met) warn("nothing that fires and no rule matches, and " + doubt);
  }
  if (alerting::matches_the_unlabelled(silence, whole_match)) {
    warn("this silences every alert that has no " + silence.matchers.front().label + " as well");
  }
}

std::string alerts_there_are() {
  std::string text = "Alerts of the cluster itself:";
  for (const alerting::BuiltinAlert& one : alerting::builtin_alerts())
    text.append(" ").append(one.name);
  text += "\nTheir labels:";
  for (const std::string_view label : alerting::kFreeTextLabels) text += " " + std::string(label);
  for (const std::string_view label : alerting::kAlertLabels) text += " " + std::string(label);
  return text;
}

// Prints the id.
Exit add(const Target& target, const SilenceArguments& from) {
  json matchers = json::array();
  SilenceRecord silence;
  for (const std::string& text : from.matchers) {
    auto matcher = matcher_of(text);
    if (!matcher) return complain(matcher.error(), Exit::Usage);
    const alerting::WrittenMatcher sent = alerting::write_matcher(*matcher);
    matchers.push_back({{"label", sent.label}, {"op", sent.op}, {"value", sent.value}});
    silence.matchers.push_back(std::move(*matcher));
  }
  json body{{"matchers", std::move(matchers)}, {"comment", from.comment}};
  from.during.empty() ? body["duration"] = from.duration : body["during"] = from.during;
  if (from.downtime) body["downtime"] = true;
  if (!from.start.empty()) {
    const Result<WallTime> start = parse_moment(from.start);
    if (!start)
      return complain({Code::InvalidArgument, "--start: " + start.error().text}, Exit::Usage);
    body["starts_ms"] = start->time_since_epoch().count();
  }
  const auto added = AgentClient(target).post("/v1/silences", write_json(body));
  if (added && !from.downtime && from.during.empty()) say_doubts(target, silence);
  return say_field(target, added, "id");
}

Exit end(const Target& target, const SilenceArguments& from) {
  return say_field(target, AgentClient(target).remove("/v1/silences/" + percent_encoded(from.id)),
                   "result");
}

}  // namespace

void add_silences(CLI::App& app, Chosen& chosen) {
  CLI::App* silence = add_group(app, "silence", "Mute the notifications of matching alerts");
  const auto arguments = std::make_shared<SilenceArguments>();
  add_watch(*add_command(*silence, chosen, "list", "List silences", arguments, list), chosen);
  CLI::App* made =
      add_command(*silence, chosen, "add",
                  "Silence the alerts that match all matchers; print the ID", arguments, add);
  made->add_option("matcher", arguments->matchers,
                   "such as NodeFailed, node=w17, 'workload=~\"web-.*\"' or 'node~w*'")
      ->required();
  made->footer(alerts_there_are());
  add_for_and_why(*made, arguments->duration, arguments->comment);
  made->add_option("--start", arguments->start,
                   "begin then, such as '2030-01-31 02:00' in local time; default: now")
      ->type_name("TIME");
  made->add_flag(
      "--downtime", arguments->downtime,
      "planned downtime of check=NAME or workload=NAME: also leave it out of the uptime");
  made->add_option(
          "--during", arguments->during,
          "planned downtime that recurs in this time interval of the alerting configuration")
      ->type_name("INTERVAL")
      ->excludes("--for")
      ->excludes("--start");
  add_command(*silence, chosen, "end", "End a silence", arguments, end)
      ->add_option("id", arguments->id, "")
      ->required();
}

}  // namespace muster::agent
