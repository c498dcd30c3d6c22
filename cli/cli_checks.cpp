// `muster checks`, `muster check` and `muster why check`: show and manage health checks.
#include "cli/cli_checks.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/quantity.h"
#include "base/value_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_problems.h"
#include "cli/cli_wait.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct CheckArguments {
  std::string name;
  std::string file;
  std::vector<std::string> secrets;
  std::string config;
  bool started = false;
  bool failed = false;
  std::string message;
  [[nodiscard]] std::string path() const { return "/v1/checks/" + percent_encoded(name); }
};

std::string latency_text(const json& from) {
  const json& latency = field(from, "latency_seconds");
  return latency.is_number() ? value_text(latency.get<double>(), "s") : "-";
}

// One character for each run, oldest first: `.` passing, `w` warning, `?` unknown, `X` failing.
std::string runs_text(const json& from, std::size_t most) {
  std::string out;
  for (const json& run : objects(from, "recent_runs")) {
    const std::string state = text(run, "state");
    out += state == "passing" ? '.' : state == "warning" ? 'w' : state == "failing" ? 'X' : '?';
  }
  return out.empty() ? "-" : out.substr(out.size() - std::min(out.size(), most));
}

std::string checks_text(const json& body) {
  const std::vector<json> checks = objects(body, "checks");
  if (checks.empty())
    return stale_line(body) + "no checks: `muster apply` takes a file with `kind: Check`\n";
  TextTable table({"NAME", "KIND", "STATE", "FOR", "NODES", "LATENCY", "24H", "30D", "GOOD RUNS",
                   "RECENT", "MESSAGE"});
  for (const json& check : checks) {
    const std::string nodes =
        number(check, "nodes_total") == 0
            ? "-"
            : digits(check, "nodes_passing") + "/" + digits(check, "nodes_total");
    table.add({text(check, "name"), text(check, "kind"), text(check, "state"),
               age(check, "since_ms"), nodes, latency_text(check), uptime_text(check, "uptime_24h"),
               uptime_text(check, "uptime_30d"), uptime_text(check, "good_runs_24h"),
               runs_text(check, 10), text(check, "message")});
  }
  table.drop_unused({"GOOD RUNS", "RECENT"});
  return stale_line(body) + table.text();
}

std::string check_headline(const json& check) {
  const std::string message = text(check, "message");
  return "check " + text(check, "name") + ": " + text(check, "state") +
         (message.empty() ? "" : ": " + message) + "\n";
}

std::string check_text(const json& check) {
  std::string out = check_headline(check);
  const auto line = [&](const char* label, const std::string& value) {
    out += label + value + "\n";
  };
  line("Since:   ", moment(check, "since") + " (" + age(check, "since_ms") + ")");
  if (!text(check, "target").empty())
    line("Target:  ", text(check, "kind") + " " + text(check, "target"));
  line("Uptime:  ", both_uptimes_text(check));
  if (field(check, "good_runs_24h").is_number())
    line("Runs:    ", uptime_text(check, "good_runs_24h") + " good in the last 24 hours");
  if (field(check, "started_at").is_string()) line("Started: ", moment(check, "started_at"));
  if (field(check, "quorum").is_number())
    line("Quorum:  ", digits(check, "quorum") + " of " + digits(check, "nodes_total") + " nodes");
  if (field(check, "ping_due").is_string())
    line("Pinged:  ",
         moment(check, "pinged_at") + ", the next is due by " + moment(check, "ping_due"));
  if (const std::string outages = outages_text(check, kCheckOutagesMax); !outages.empty())
    out += "Outages:\n" + outages;
  const std::vector<json> nodes = objects(check, "nodes");
  if (nodes.empty()) return out;
  TextTable table({"NODE", "STATE", "LATENCY", "LAST RUN", "RECENT", "ACTION", "MESSAGE"});
  for (const json& node : nodes) {
    table.add({text(node, "node"), yes(node, "has_result") ? text(node, "state") : "pending",
               latency_text(node), age(node, "ran_at_ms"), runs_text(node, kRecentRunsMax),
               text(node, "action").empty() ? "-" : text(node, "action"), text(node, "message")});
  }
  table.drop_unused({"ACTION"});
  return out + "\n" + table.text();
}

std::string why_check_text(const Target& target, const json& body) {
  const json& check = field(body, "check");
  std::string out = stale_line(body);
  if (check.is_object())
    out += check_text(check) + problems_text(target, "check/" + text(check, "name")) + "\n";
  for (const json& event : objects(body, "events")) {
    out += moment(event, "at") + "  " + text(event, "text") + "\n";
    for (const json& ground : field(event, "grounds")) {
      if (ground.is_string()) out += "    " + shown(ground.get<std::string>()) + "\n";
    }
  }
  return out;
}

Exit list_checks(const Target& target, const CheckArguments& typed) {
  if (typed.name.empty()) return show(target, "/v1/checks", checks_text);
  return show(target, typed.path(),
              [](const json& check) { return stale_line(check) + check_text(check); });
}

Exit ping_check_of(const Target& target, const CheckArguments& typed) {
  const char* query = typed.started           ? "?event=start"
                      : typed.failed          ? "?event=failure"
                      : typed.message.empty() ? ""
                                              : "?event=success";
  const std::size_t surplus =
      typed.message.size() - std::min(typed.message.size(), 2 * kCheckMessageBytesMax);
  return say_field(
      target,
      AgentClient(target).post(typed.path() + "/ping" + query, typed.message.substr(surplus)),
      "result");
}

// Whether the state reflects the current spec. A changed check keeps its old state until its nodes
// have run it.
bool is_settled(const json& check) {
  const std::vector<json> nodes = objects(check, "nodes");
  const auto has_result = [](const json& node) { return yes(node, "has_result"); };
  const auto agrees = [&](const json& node) { return text(node, "state") == text(check, "state"); };
  return yes(check, "has_result") && std::ranges::all_of(nodes, has_result) &&
         (nodes.empty() || text(check, "state") == "unknown" || std::ranges::any_of(nodes, agrees));
}

}  // namespace

Exit wait_for_checks(const Target& target, const std::vector<CheckSpec>& checks, Duration timeout) {
  const auto until = std::chrono::steady_clock::now() + timeout;
  Exit worst = Exit::Done;
  for (const CheckSpec& spec : checks) {
    if (spec.probe.kind == ProbeKind::Heartbeat) continue;
    const Exit exit = wait_until(
        target, "/v1/checks/" + spec.name, [&](const json& check) -> std::optional<Exit> {
          if (!is_settled(check)) {
            if (std::chrono::steady_clock::now() < until) return std::nullopt;
            return complain({Code::Timeout, "check " + spec.name + " has no result after " +
                                                duration_text(timeout)},
                            Exit::Failed);
          }
          if (!target.json()) std::fputs(check_headline(check).c_str(), stdout);
          return text(check, "state") == "passing" || text(check, "state") == "warning"
                     ? Exit::Done
                     : Exit::Failed;
        });
    if (exit != Exit::Done && exit != Exit::Failed) return exit;
    worst = std::max(worst, exit);
  }
  return worst;
}

void add_checks(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<CheckArguments>();
  const auto named = [&](CLI::App* command) {
    return command->add_option("name", typed->name, "the check")->type_name(kCheckName);
  };
  CLI::App* list = add_command(app, chosen, "checks",
                               "List health checks with state, latency and uptime, or show one",
                               typed, list_checks);
  named(list);
  add_watch(*list, chosen);
  CLI::App* group = add_group(app, "check", "Try, ping and delete health checks");
  CLI::App* attempt = add_word_alone(
      *group, chosen, "try", "Run the checks of a file once on this machine, without a cluster",
      [typed](const Target& target) {
        return try_checks(target, typed->file, typed->secrets, typed->config);
      });
  attempt->add_option("-f,--file", typed->file, "YAML or JSON; - is standard input")
      ->type_name("FILE")
      ->required();
  attempt
      ->add_option("--secret", typed->secrets, "file with the value of a secret; can be repeated")
      ->type_name("NAME=FILE");
  attempt
      ->add_option("-c,--config", typed->config,
                   "configuration of the agent whose settings apply; default: this machine's")
      ->type_name("FILE");
  CLI::App* ping =
      add_command(*group, chosen, "ping", "Report that the job of a heartbeat check has run", typed,
                  ping_check_of);
  named(ping)->required();
  CLI::Option* start = ping->add_flag("--start", typed->started,
                                      "the job has started, and must end within timeoutSeconds");
  ping->add_flag("--fail", typed->failed, "the job has failed")->excludes(start);
  ping->add_option("--message", typed->message, "shown with the check and in its alert")
      ->type_name("TEXT")
      ->excludes(start);
  named(add_command(*group, chosen, "delete", "Delete a check and its uptime record",
                    [typed](const Target& target) {
                      return say_field(target, AgentClient(target).remove(typed->path()), "result");
                    }))
      ->required();
  named(add_command(*app.get_subcommand("why"), chosen, "check",
                    "Explain the state of a check, with what each node saw",
                    [typed](const Target& target) {
                      return show(target, "/v1/why/check/" + percent_encoded(typed->name),
                                  [&](const json& body) { return why_check_text(target, body); });
                    }))
      ->required();
}

}  // namespace muster::agent
