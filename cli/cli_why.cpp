// muster why: what happened to a node, a workload, a copy or an alert, and on which evidence.
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <sstream>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/ids.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_alerts.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_problems.h"
#include "cli/cli_workloads.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kOutagesPrintedMax = 50;

std::string present_text(const json& body) {
  const std::string name = text(body, "name");
  const std::string agent = text(body, "agent");
  if (text(body, "state").empty()) {
    return wrapped(name + " is no member any more, as " + agent + " sees it", 0);
  }
  std::string present = name + " is " + text(body, "state") + " since " + moment(body, "since") +
                        " (" + age(body, "since_ms") + "), as " + agent + " sees it: incarnation " +
                        digits(body, "incarnation");
  if (const std::string accuser = text(body, "accuser"); !accuser.empty()) {
    present += ", accused by " + accuser;
  }
  present = wrapped(present, 0);
  if (name == agent) {
    present +=
        wrapped("It is the agent that answers: ask another one, with --address, what it saw.", 0);
  }
  return present;
}

std::string event_text(const json& event) {
  std::string out = moment(event, "at") + "  " + word(event, "kind") + "\n";
  const json& lines = field(event, "text");
  for (const json& line : lines.is_array() ? lines : json::array({lines})) {
    if (!line.is_string()) continue;
    out += wrapped(with_shown_times(shown(line.get<std::string>()), text(event, "at")), 4);
  }
  return out;
}

std::string why_text(const Target& target, const json& body) {
  std::string out = present_text(body);
  std::istringstream problems(problems_text(target, "node/" + text(body, "name")));
  for (std::string line; std::getline(problems, line);)
    out += line.empty() ? "\n" : wrapped(line, line.starts_with(' ') ? 4 : 0);
  const auto events = objects(body, "events");
  if (!events.empty()) out += "\nSeen by " + word(body, "agent") + ":\n";
  for (const json& event : events) out += event_text(event);
  const auto decided = objects(body, "cluster_events");
  if (!decided.empty()) out += "\nDecided by the masters:\n";
  for (const json& event : decided) out += event_text(event);
  return out;
}

Exit why_node(const Target& target, const std::string& name) {
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no node is called " + in_quotes(name) +
                                         ": see \"muster members\" for the names"},
                    Exit::NotFound);
  }
  return show(target, "/v1/why/node/" + name,
              [&](const json& body) { return why_text(target, body); });
}

std::string step_text(const json& step) {
  char after[32] = "";
  if (const std::int64_t ms = number(step, "after_ms"); field(step, "after_ms").is_number()) {
    std::snprintf(after, sizeof after, "%+.3f s", static_cast<double>(ms) / 1000);
  }
  char line[96];
  std::snprintf(line, sizeof line, "%s  %10s  ", shown_time(text(step, "at")).c_str(), after);
  std::string out = line + text(step, "text") + "\n";
  const std::string indent(std::string_view(line).size() + 2, ' ');
  for (const json& ground : field(step, "grounds")) {
    if (ground.is_string()) out += indent + shown(ground.get<std::string>()) + "\n";
  }
  return out;
}

std::string why_workload_text(const json& body, const std::string& problems) {
  const json& workload = field(body, "workload");
  std::string out = stale_line(body) + workload_status_line(workload) + "\n" + reasons_of(workload);
  for (const json& copy : objects(workload, "instances")) {  // no event tells these
    if (const std::string remark = remark_on(copy); !remark.empty()) {
      out += "instance " + digits(copy, "instance") + " on " + text(copy, "node") + ": " + remark +
             "\n";
    }
  }
  out += problems + "\n";
  for (const json& step : objects(body, "events")) out += step_text(step);
  const std::string outages = outages_text(workload, kOutagesPrintedMax);
  return outages.empty() ? out : out + "\nOutages:\n" + outages;
}

std::string why_alert_text(const json& body) {
  std::string out;
  for (const json& step : objects(body, "events")) out += step_text(step);
  if (out.empty()) out = text(body, "name") + " has not fired, as far as the record goes back\n";
  const json& alert = field(body, "alert");
  return stale_line(body) + (alert.is_object() ? alert_text(alert) + "\n" : "") + out;
}

Exit why_workload(const Target& target, const std::string& name) {
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no workload is called " + in_quotes(name)}, Exit::NotFound);
  }
  return show(target, "/v1/why/workload/" + name, [&](const json& body) {
    return why_workload_text(body, problems_text(target, "workload/" + name));
  });
}

}  // namespace

void add_why(CLI::App& app, Chosen& chosen) {
  CLI::App* why = add_group(app, "why", "Explain what happened, with the evidence");
  const auto name = std::make_shared<std::string>();
  add_command(*why, chosen, "node", "Explain a node's state changes as this agent saw them",
              [name](const Target& target) { return why_node(target, *name); })
      ->add_option("name", *name, "the node")
      ->type_name(kNodeName)
      ->required();
  add_command(*why, chosen, "workload", "Explain the decisions about a workload, step by step",
              [name](const Target& target) { return why_workload(target, *name); })
      ->add_option("name", *name, "the workload")
      ->type_name(kWorkloadName)
      ->required();
  add_command(*why, chosen, "alert", "Explain what led to an alert",
              [name](const Target& target) {
                return show(target, "/v1/why/alert/" + percent_encoded(*name), why_alert_text);
              })
      ->add_option("name", *name, "an id of `muster alerts`, or a name such as NodeFailed")
      ->type_name("ALERT")
      ->required();
  const auto instance = std::make_shared<std::uint64_t>();
  add_command(*why, chosen, "instance", "Explain the history of one instance",
              [instance](const Target& target) {
                return show(target, "/v1/why/instance/" + std::to_string(*instance),
                            [](const json& body) { return why_workload_text(body, ""); });
              })
      ->add_option("instance", *instance, "its number")
      ->type_name("INSTANCE")
      ->required();
}

}  // namespace muster::agent
