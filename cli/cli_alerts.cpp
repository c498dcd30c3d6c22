// `muster alerts`: lists, shows and acknowledges firing alerts, and tests receivers.
#include "cli/cli_alerts.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_output.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kIdDigits = 10;  // a collision is rare even among thousands of alerts
constexpr std::size_t kNodesNamed = 10;

struct AlertArguments {
  std::vector<std::string> filters;
  std::string state;
  std::string id;
  std::string duration = "1h";
  std::string comment;
  std::string receiver;
};

std::string without_rules_text(const json& body) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const json& one : objects(body, "without_rules"))
    by_reason[text(one, "why")].push_back(text(one, "node"));
  std::string out;
  for (const auto& [why, nodes] : by_reason) {
    for (std::size_t i = 0; i < std::min(nodes.size(), kNodesNamed); ++i)
      out += (i == 0 ? "" : ", ") + nodes[i];
    if (nodes.size() > kNodesNamed)
      out += " and " + std::to_string(nodes.size() - kNodesNamed) + " more";
    out += (nodes.size() == 1 ? " runs no rules: " : " run no rules: ") + why + "\n";
  }
  for (const json& warning : field(body, "warnings")) {
    if (warning.is_string()) out += "warning: " + shown(warning.get<std::string>()) + "\n";
  }
  return out;
}

std::string alerts_text(const json& body) {
  const std::string head =
      yes(body, "stale") ? "STALE: no quorum; this is how it was when the quorum was lost\n" : "";
  const auto alerts = objects(body, "alerts");
  if (alerts.empty()) return head + "nothing fires\n" + without_rules_text(body);
  TextTable table({"ALERT", "SEVERITY", "FOR", "SILENCE", "STATE", "ID", "WHAT"});
  for (const json& alert : alerts) {
    const json& labels = field(alert, "labels");
    table.add({word(labels, "alertname"), word(labels, "severity"), age(alert, "starts_ms"),
               word(alert, "silenced_by"), word(alert, "state"),
               text(alert, "fingerprint").substr(0, kIdDigits),
               text(field(alert, "annotations"), "summary")});
  }
  return head + table.text() + without_rules_text(body);
}

Exit list(const Target& target, const AlertArguments& from) {
  std::string query = from.state.empty() ? "" : "&state=" + percent_encoded(from.state);
  for (const std::string& filter : from.filters) query += "&filter=" + percent_encoded(filter);
  return show(target, "/v1/alerts" + (query.empty() ? "" : "?" + query.substr(1)), alerts_text);
}

Exit show_one(const Target& target, const AlertArguments& from) {
  return show(target, "/v1/alerts/" + percent_encoded(from.id),
              [](const json& body) { return stale_line(body) + alert_text(body); });
}

Exit acknowledge(const Target& target, const AlertArguments& from) {
  const json body{{"duration", from.duration}, {"comment", from.comment}};
  const std::string path = "/v1/alerts/" + percent_encoded(from.id) + "/acknowledge";
  return say_field(target, AgentClient(target).post(path, write_json(body)), "result");
}

Exit test(const Target& target, const AlertArguments& from) {
  std::string name = percent_encoded(from.receiver);
  for (std::size_t at = name.find('/'); at != name.npos; at = name.find('/'))
    name.replace(at, 1, "%2F");
  const auto answer = AgentClient(target).post("/v1/receivers/" + name + "/test", "");
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json body = read_json(*answer);
  bool all = true;
  std::string out;
  for (const json& integration : objects(body, "ways")) {
    const std::string problem = text(integration, "problem");
    all = all && yes(integration, "accepted");
    out += text(integration, "way") +
           (yes(integration, "accepted") ? " accepted it" : " did not accept it") + " from " +
           text(body, "from") + (problem.empty() ? "" : ": " + problem) + "\n";
  }
  std::fputs((target.json() ? *answer : out).c_str(), stdout);
  return all ? Exit::Done : Exit::Failed;
}

std::string delivery_state_text(const json& integration, const json& alert) {
  const std::string why =
      text(integration, "problem").empty() ? "" : ": " + text(integration, "problem");
  if (field(integration, "told").is_string()) return "notified at " + moment(integration, "told");
  if (field(integration, "refused").is_string())
    return "REFUSED at " + moment(integration, "refused") + why;
  if (field(integration, "first_tried").is_string())
    return "tried since " + moment(integration, "first_tried") + why;
  const std::string state = text(alert, "state");
  if (state != "active" && (state != "acknowledged" || field(integration, "after").is_string()))
    return "not while it is " + state;
  if (!yes(integration, "open")) return "not now: muted by a time interval";
  return field(integration, "after").is_string() ? "not yet: after " + text(integration, "after")
                                                 : "not notified";
}

}  // namespace

std::string alert_text(const json& alert) {
  std::string out = "alert " + text(alert, "fingerprint") + " has been firing since " +
                    moment(alert, "starts") + " (" + text(alert, "source") + "), and is " +
                    text(alert, "state") + "\n";
  for (const char* kind : {"labels", "annotations"}) {
    const json& texts = field(alert, kind);
    for (auto one = texts.begin(); texts.is_object() && one != texts.end(); ++one) {
      out += "  " + shown(one.key()) + ": " + text(texts, one.key().c_str()) + "\n";
    }
  }
  if (const std::string by = text(alert, "silenced_by"); !by.empty())
    out += "silenced by " + by + "\n";
  if (const std::string by = words_in(alert, "inhibited_by"); !by.empty() && by != "-")
    out += "inhibited by " + by + "\n";
  if (const json& acknowledgement = field(alert, "acknowledged"); acknowledgement.is_object()) {
    const std::string by = actor_text(acknowledgement, "by", "description");
    const std::string comment = text(acknowledgement, "comment");
    out += "acknowledged until " + moment(acknowledgement, "until") +
           (by == "-" ? "" : " by " + by) + (comment.empty() ? "" : ": " + comment) + "\n";
  }
  const auto integrations = objects(alert, "ways");
  const bool is_forwarded = yes(alert, "forwarded");
  if (is_forwarded) out += "alerts are forwarded to the Alertmanagers\n";
  if (integrations.empty()) return is_forwarded ? out : out + "no receiver matches this alert\n";
  TextTable table({"TO", "ROUTE", "STATE"});
  for (const json& integration : integrations)
    table.add({text(integration, "way"), text(integration, "route"),
               delivery_state_text(integration, alert)});
  return out + "\n" + table.text();
}

void add_alerts(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<AlertArguments>();
  CLI::App* alerts =
      add_command(app, chosen, "alerts",
                  "List firing alerts, and manage the alerting configuration", from, list);
  add_watch(*alerts, chosen);
  alerts
      ->add_option("--filter", from->filters,
                   R"(only those that match, such as 'node=~"w.*"'; one --filter for each)")
      ->type_name("MATCHER")
      ->allow_extra_args(false);
  alerts
      ->add_option("--state", from->state, "only active, acknowledged, inhibited or silenced ones")
      ->type_name("STATE");
  add_command(*alerts, chosen, "show", "Show one alert and its notifications", from, show_one)
      ->add_option("id", from->id, "the alert's ID, or a prefix of it")
      ->required();
  CLI::App* ack =
      add_command(*alerts, chosen, "ack", "Acknowledge an alert: stop reminders and escalation",
                  from, acknowledge);
  ack->add_option("id", from->id, "the alert's ID, or a prefix of it")->required();
  add_for_and_why(*ack, from->duration, from->comment);
  add_command(*alerts, chosen, "test", "Send a test alert to a receiver", from, test)
      ->add_option("receiver", from->receiver, "name of the receiver")
      ->required();
  add_alerting_config_commands(*alerts, chosen);
  add_alert_render(*alerts, chosen);
  add_preview(*alerts, chosen);
}

}  // namespace muster::agent
