// muster silence: alerts that nobody wants to hear of for a while.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/api/query.h"
#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_groups.h"
#include "agent/cli/text_table.h"
#include "agent/config/re2_whole_match.h"
#include "alerting/matchers.h"
#include "alerting/node/builtin_rules.h"
#include "alerting/rules.h"
#include "alerting/silences.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct SilenceArguments {
  std::vector<std::string> matchers;
  std::string duration = "1h";
  std::string comment;
  std::string id;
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

Exit list(const Target& target, const SilenceArguments&) {
  return print_answer(target, "/v1/silences", [](const std::string& text) {
    const json body = read_json(text);
    if (!body.is_object() || !body.contains("silences")) return std::optional<std::string>();
    TextTable table({"ID", "STATE", "UNTIL", "BY", "ALERTS", "COMMENT"});
    for (const json& one : body["silences"]) {
      table.add({word(one, "id"), word(one, "state"), word(one, "ends"), word(one, "created_by"),
                 matchers_text(one), word(one, "comment")});
    }
    return std::optional(table.text());
  });
}

Result<Matcher> matcher_of(const std::string& text) {
  return alerting::take_apart(text).and_then([](const alerting::WrittenMatcher& written) {
    return alerting::read_matcher(written, make_whole_match());
  });
}

void warn(const std::string& text) { std::fprintf(stderr, "muster: warning: %s\n", text.c_str()); }

// Whether what fires, or a rule, has such a label. An agent that does not say is as good as none.
bool is_met(const Target& target, const Matcher& matcher, const alerting::WholeMatch& whole_match) {
  const auto fits = [&](const json& texts, const std::string& key) {
    const std::string value = text(texts, key.c_str());
    return !value.empty() && alerting::matches(matcher, value, whole_match);
  };
  const auto ask = [&](const char* path) {
    return read_json(AgentClient(target).get(path).value_or("{}"));
  };
  const bool of_name = matcher.label == "alertname";
  for (const alerting::NodeRule& rule : alerting::builtin_rules()) {
    if (of_name && alerting::matches(matcher, rule.alert, whole_match)) return true;
  }
  const json applied = ask("/v1/alerts/document");
  for (const json& rule : objects(field(applied, "document"), "rules")) {
    if (of_name ? fits(rule, "alert") : fits(field(rule, "labels"), matcher.label)) return true;
  }
  const json listed = ask("/v1/alerts");
  const auto alerts = objects(listed, "alerts");
  return std::any_of(alerts.begin(), alerts.end(),
                     [&](const json& one) { return fits(field(one, "labels"), matcher.label); });
}

void say_doubts(const Target& target, const SilenceRecord& silence) {
  const alerting::WholeMatch whole_match = make_whole_match();
  for (const Matcher& matcher : silence.matchers) {
    const std::string doubt = alerting::doubt_of(matcher, whole_match);
    if (!doubt.empty() && !is_met(target, matcher, whole_match))
      warn("nothing that fires and no rule matches, and " + doubt);
  }
  if (alerting::matches_the_unlabelled(silence, whole_match)) {
    warn("this silences every alert that has no " + silence.matchers.front().label + " as well");
  }
}

std::string alerts_there_are() {
  std::string text = "Alerts of the cluster itself:";
  for (const std::string_view name : alerting::kAlertNames) text += " " + std::string(name);
  text += "\nTheir labels:";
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
  const json body{
      {"matchers", std::move(matchers)}, {"duration", from.duration}, {"comment", from.comment}};
  const auto added = AgentClient(target).post("/v1/silences", write_json(body));
  if (added) say_doubts(target, silence);
  return say_field(target, added, "id");
}

Exit end(const Target& target, const SilenceArguments& from) {
  return say_field(target, AgentClient(target).remove("/v1/silences/" + percent_encoded(from.id)),
                   "result");
}

}  // namespace

void add_silences(CLI::App& app, Chosen& chosen) {
  CLI::App* silence = add_group(app, "silence", "alerts that nobody wants to hear of");
  const auto arguments = std::make_shared<SilenceArguments>();
  add_watch(*add_word(*silence, chosen, "list", "which there are", arguments, list), chosen);
  CLI::App* made =
      add_word(*silence, chosen, "add", "silence alerts that all matchers match; prints the id",
               arguments, add);
  made->add_option("matcher", arguments->matchers,
                   "such as NodeFailed, node=w17, 'workload=~\"web-.*\"' or 'node~w*'")
      ->required();
  made->footer(alerts_there_are());
  made->add_option("--for", arguments->duration, "how long")
      ->type_name("DURATION")
      ->capture_default_str();
  made->add_option("--comment", arguments->comment, "why, for others")->type_name("TEXT");
  add_word(*silence, chosen, "end", "end a silence", arguments, end)
      ->add_option("id", arguments->id, "")
      ->required();
}

}  // namespace muster::agent
