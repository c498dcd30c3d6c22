// The subcommands of `muster alerts` for the alerting configuration: apply, check, document,
// withdraw and routes.
#include <chrono>
#include <cstdio>
#include <set>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/config/posix_alert_attachment.h"
#include "agent/net/posix_clock.h"
#include "alerting/config/yaml_alerts.h"
#include "alerting/node/impossible_rules.h"
#include "alerting/re2_whole_match.h"
#include "api/alerts.h"
#include "api/query.h"
#include "base/io/yaml_reader.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_alerts.h"
#include "cli/cli_answers.h"
#include "cli/cli_output.h"
#include "cli/text_difference.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr const char* kAlertingConfigPath = "/v1/alerts/document";

struct AlertingConfigArguments {
  std::string file;
  bool dry = false;
  std::vector<std::string> labels;
};

// Converts each list of objects into an object keyed by name, or by index if there is no unique
// name. A diff then shows the single key that changed, not the whole list.
json by_names(const json& value) {
  const bool has_mappings = value.is_array() && !value.empty() && value.front().is_object();
  if (!value.is_object() && !has_mappings) return value;
  json out = json::object();
  for (auto one = value.begin(); one != value.end(); ++one) {
    std::string key = value.is_object() ? one.key() : text(*one, "name") + text(*one, "alert");
    if (key.empty() || out.contains(key)) key += std::to_string(out.size());
    out[key] = by_names(*one);
  }
  return out;
}

Exit show_difference(const Target& target, const json& current,
                     const alerting::AlertingConfig& config) {
  const std::vector<Difference> all =
      differences(write_json(by_names(current)), write_json(by_names(read_json(config.shown))));
  const char* what = current.is_null() ? "would be created"
                     : all.empty()     ? "would stay as it is; its secrets were not compared"
                                       : "would change";
  say_change(target, current.is_null() || !all.empty(),
             {{"result", what}, {"differences", differences_json(all)}},
             std::string("the alerting configuration ") + what + "\n");
  if (!target.json()) print_differences(all);
  return Exit::Done;
}

std::size_t count_rules(const alerting::AlertingConfig& config) {
  return config.nodes.rules.size() + config.workload_rules.size();
}

std::set<std::string> impossible_rules(const alerting::AlertingConfig& config) {
  std::set<std::string> warnings;
  for (const auto* rules : {&config.nodes.rules, &config.workload_rules}) {
    for (const alerting::NodeRule& rule : *rules) {
      if (const std::string why = alerting::why_impossible(rule); !why.empty())
        warnings.insert(alerting::cannot_fire_text(rule, why));
    }
  }
  return warnings;
}

// Returns the nodes' warnings about rules that cannot fire. Nodes evaluate new rules immediately,
// so this waits only briefly. `muster alerts` shows the warnings of slower nodes later.
std::set<std::string> idle_rules(const Target& target) {
  constexpr std::chrono::milliseconds kPause{50};
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  json body;
  do {
    if (!body.is_null()) std::this_thread::sleep_for(kPause);
    body = read_json(AgentClient(target).get(kAlertingConfigPath).value_or("{}"));
  } while (yes(body, "warnings_pending") && std::chrono::steady_clock::now() < until);
  std::set<std::string> warnings;
  for (const json& one : field(body, "warnings")) {
    if (one.is_string()) warnings.insert(shown(one.get<std::string>()));
  }
  return warnings;
}

template <class Texts>
void print_warnings(const Texts& warnings) {
  for (const std::string& one : warnings) complain({Code::Conflict, "warning: " + one}, Exit::Done);
}

Exit apply(const Target& target, const AlertingConfigArguments& from) {
  auto file = read_alert_file(from.file);
  if (!file) return complain(file.error(), Exit::BadConfiguration);
  print_warnings(file->advice);
  if (file->config->receivers.empty() && file->config->alertmanagers.empty()) {
    complain({Code::Conflict,
              "warning: it has no receiver, and those in muster.yaml no longer apply: no "
              "notification is sent"},
             Exit::Done);
  }
  const auto answer = AgentClient(target).get(kAlertingConfigPath);
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json current = read_json(*answer);
  const auto fits = parse_duration(text(current, "over_max")).and_then([&](Duration longest) {
    return alerting::read_alerting_config(file->text,
                                          {.file = input_name(from.file), .over_max = longest});
  });
  if (!fits) return complain(fits.error(), Exit::BadConfiguration);
  std::set<std::string> warnings = impossible_rules(*file->config);
  if (from.dry) print_warnings(warnings);
  if (from.dry) return show_difference(target, field(current, "document"), *file->config);
  const auto put = AgentClient(target).put(kAlertingConfigPath, std::move(file->text), {});
  if (put && count_rules(*file->config) != 0) warnings.merge(idle_rules(target));
  print_warnings(warnings);
  // InvalidArgument means that a master rejected the file.
  const bool in_file = !put && put.error().code == Code::InvalidArgument;
  return in_file ? complain(put.error(), Exit::BadConfiguration) : say_field(target, put, "result");
}

Exit check(const Target& target, const AlertingConfigArguments& from) {
  const auto file = read_alert_file(from.file);
  if (!file) return complain(file.error(), Exit::BadConfiguration);
  const std::size_t receivers = file->config->receivers.size();
  const std::size_t rules = count_rules(*file->config);
  std::vector<std::string> warnings = file->advice;
  for (const std::string& one : impossible_rules(*file->config)) warnings.push_back(one);
  print_warnings(warnings);
  const auto count = [](std::size_t n, const std::string& what) {
    return std::to_string(n) + " " + what + (n == 1 ? "" : "s");
  };
  return say_outcome(target,
                     {{"file", input_name(from.file)},
                      {"kind", "alerting"},
                      {"receivers", receivers},
                      {"rules", rules},
                      {"warnings", warnings}},
                     shown(input_name(from.file)) +
                         (warnings.empty() ? " is good: " : " is valid, with warnings: ") +
                         count(receivers, "receiver") + ", " + count(rules, "rule") + "\n");
}

Exit show_config(const Target& target, const AlertingConfigArguments& /*from*/) {
  return show(target, kAlertingConfigPath, [](const json& body) {
    if (field(body, "document").is_null())
      return stale_line(body) +
             "none is applied: `alerts` in the coordinator's muster.yaml is used\n";
    return stale_line(body) + "# revision " + digits(body, "revision") + ", applied at " +
           moment(body, "applied_at") + "\n" + write_ascii_json(field(body, "document"), 2) + "\n";
  });
}

Exit withdraw(const Target& target, const AlertingConfigArguments& /*from*/) {
  return say_field(target, AgentClient(target).remove(kAlertingConfigPath), "result");
}

std::string routes_text(const json& body) {
  const auto routes = objects(body, "routes");
  if (routes.empty()) return "none: there is no receiver\n";
  TextTable table({"RECEIVER", "ROUTE", "NOW", "THEN"});
  for (const json& route : routes) {
    std::string then;
    for (const json& step : objects(route, "escalate"))
      then += (then.empty() ? "" : ", ") + text(step, "receiver") + " after " + text(step, "after");
    table.add({text(route, "receiver"), text(route, "route"), yes(route, "open") ? "yes" : "no",
               then.empty() ? "-" : then});
  }
  return table.text();
}

Exit routes(const Target& target, const AlertingConfigArguments& from) {
  const auto labels = labels_in(from.labels);
  if (!labels) return complain(labels.error(), Exit::Usage);
  if (from.file.empty()) {
    std::string query;
    for (const std::string& label : from.labels)
      query += (query.empty() ? "?label%5B%5D=" : "&label%5B%5D=") + percent_encoded(label);
    return show(target, "/v1/alerts/routes" + query, routes_text);
  }
  const auto file = read_alert_file(from.file);
  if (!file) return complain(file.error(), Exit::BadConfiguration);
  const json body = routes_json(*file->config, *labels, alerting::make_whole_match(), wall_now());
  std::fputs((target.json() ? write_json(body) + "\n" : routes_text(body)).c_str(), stdout);
  return Exit::Done;
}

}  // namespace

Result<AlertFile> read_alert_file(const std::string& path) {
  auto text = read_input(path);
  if (!text) return tl::unexpected(text.error());
  AttachedAlertText whole = with_attachment(std::move(*text), input_name(path), path);
  auto config =
      alerting::read_alerting_config(whole.text, {.file = input_name(path), .wants_advice = true});
  if (!config) whole.problems.push_back(config.error());
  if (!whole.problems.empty()) return tl::unexpected(joined(whole.problems));
  whole.advice.insert(whole.advice.end(), (*config)->advice.begin(), (*config)->advice.end());
  return AlertFile{std::move(whole.text), std::move(*config), std::move(whole.advice)};
}

void add_alerting_config_commands(CLI::App& alerts, Chosen& chosen) {
  const auto from = std::make_shared<AlertingConfigArguments>();
  CLI::App* command =
      add_command(alerts, chosen, "apply",
                  "Apply an alerting configuration: routes, receivers and rules", from, apply);
  command->add_option("-f,--file", from->file, "YAML; - is standard input")
      ->type_name("FILE")
      ->required();
  command->add_flag("--dry-run", from->dry, "only show what would change");
  add_word_alone(alerts, chosen, "check", "Check an alerting configuration file, without an agent",
                 [from](const Target& target) { return check(target, *from); })
      ->add_option("file,-f", from->file, "- is standard input")
      ->type_name("FILE")
      ->required();
  add_command(alerts, chosen, "document",
              "Print the current alerting configuration, without secrets", from, show_config);
  add_command(alerts, chosen, "withdraw",
              "Remove the alerting configuration; muster.yaml applies again", from, withdraw);
  command = add_command(alerts, chosen, "routes",
                        "Show the routes and receivers that an alert would reach", from, routes);
  command->add_option("label", from->labels, "such as severity=critical");
  command->add_option("-f,--file", from->file, "use this file instead of the current configuration")
      ->type_name("FILE");
}

}  // namespace muster::agent
