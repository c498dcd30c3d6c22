// `muster job` and `muster run`: manage workloads that run to completion.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/model/workload_rules.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_logs.h"
#include "cli/cli_series.h"
#include "cli/cli_wait.h"
#include "cli/text_table.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct JobArguments {
  std::string name;
  std::string on;
  std::string user;
  std::string timeout;
  std::vector<std::string> command;
  bool wait = false;

  [[nodiscard]] std::string path() const { return "/v1/jobs/" + percent_encoded(name); }
};

std::string waiting_line(const json& job) {
  return text(job, "waiting").empty()
             ? ""
             : text(job, "name") + " waits: " + text(job, "waiting") + "\n";
}

std::string jobs_text(const json& body) {
  TextTable table({"NAME", "SCHEDULE", "ZONE", "NEXT", "RUNNING", "LAST RUN", "LAST SUCCESS"});
  std::string remarks;
  for (const json& job : objects(body, "jobs")) {
    const bool once = text(job, "schedule").empty();
    table.add({text(job, "name"), once ? "once" : text(job, "schedule"),
               once ? "-" : text(job, "time_zone"),
               yes(job, "suspended") ? "suspended" : moment(job, "next"), digits(job, "running"),
               word(field(job, "last_run"), "state"), moment(job, "last_success")});
    remarks += waiting_line(job);
  }
  return stale_line(body) + table.text() + remarks;
}

std::string runs_text(const json& job) {
  TextTable table({"RUN", "SCHEDULED", "STATE", "TOOK", "ATTEMPTS", "NODES", "INSTANCE", "WHY"});
  for (const json& run : objects(job, "runs")) {
    const std::int64_t nodes =
        number(run, "left") + number(run, "succeeded") + number(run, "failed");
    const json& took = field(run, "seconds");
    table.add({digits(run, "run"), moment(run, "scheduled"),
               text(run, "state") +
                   (number(run, "missed") > 1 ? " " + digits(run, "missed") + " times" : ""),
               took.is_number() ? decimal_text(took.get<double>()) + "s" : "-",
               digits(run, "attempts"),
               nodes > 1 ? digits(run, "succeeded") + " of " + std::to_string(nodes) : "-",
               digits(run, "instance"), text(run, "why")});
  }
  table.drop_unused({"NODES"});
  return stale_line(job) + table.text() + waiting_line(job);
}

volatile std::sig_atomic_t interrupted = 0;

Exit wait_for_run(const Target& target, const JobArguments& typed, bool& ended) {
  std::string last_waiting;
  auto hint_at = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  return wait_until(target, typed.path(), [&](const json& job) -> std::optional<Exit> {
    const json& run = field(job, "last_run");
    if (interrupted != 0) {
      ended = true;
      return complain({Code::Conflict, "interrupted: " + typed.name + " is stopped"}, Exit::Failed);
    }
    if (text(run, "state") == "running") {
      const std::string waiting = text(job, "waiting");
      if (std::exchange(last_waiting, waiting) != waiting && !waiting.empty())
        complain({Code::Conflict, "it waits: " + waiting}, Exit::Done);
      if (waiting.empty() && std::chrono::steady_clock::now() >= hint_at) {
        hint_at = decltype(hint_at)::max();
        complain({Code::Conflict, "waiting for " + typed.name + " to end; `muster logs --follow " +
                                      typed.name + "` shows its output"},
                 Exit::Done);
      }
      return std::nullopt;
    }
    ended = true;
    const auto nodes = static_cast<std::size_t>(
        std::max<std::int64_t>(number(run, "succeeded") + number(run, "failed"), 1));
    json logs = json::array();
    const Exit printed = number(run, "attempts") == 0
                             ? Exit::Done
                             : print_output_of(target, typed.name, nodes, logs);
    json document = run.is_object() ? run : json::object();
    document.update({{"name", typed.name}, {"logs", std::move(logs)}});
    say_change(target, true, std::move(document), "");
    if (text(run, "state") == "succeeded")
      return text(run, "why").empty() ? printed
                                      : complain({Code::Conflict, text(run, "why")}, printed);
    return complain(
        {Code::Conflict, typed.name + " has " + text(run, "state") + ": " + text(run, "why")},
        Exit::Failed);
  });
}

Exit run_once(const Target& target, const JobArguments& from) {
  JobArguments typed = from;
  typed.name = "run-" + std::to_string(std::random_device()() % 900'000'000 + 100'000'000);
  json spec{{"name", typed.name}, {"command", typed.command}, {"job", {{"retries", 0}}}};
  const bool names_node = valid_name(typed.on);
  if (names_node) spec["constraints"] = {"node == " + typed.on};
  if (!names_node && !typed.on.empty()) spec["on"] = typed.on;
  if (!typed.user.empty()) spec["user"] = typed.user;
  if (!typed.timeout.empty()) spec["job"]["timeout"] = typed.timeout;
  const std::string file = write_json(spec);
  if (const auto read = workloads::parse_workloads(file, ""); !read) {
    const std::string first = read.error().text.substr(0, read.error().text.find('\n'));
    return complain({Code::InvalidArgument, first.substr(first.find(' ') + 1)},
                    Exit::Usage);  // omits the position, because there is no file
  }
  const AgentClient client(target);
  if (names_node) {  // otherwise the job would wait for an unknown node
    if (const auto node = agent_of(target, typed.on); !node)
      return complain(node.error(), exit_of(node.error().code));
  }
  for (const int signal : {SIGINT, SIGTERM}) {
    if (!typed.wait) break;
    std::signal(signal, [](int number) {
      interrupted = 1;
      std::signal(number, SIG_DFL);  // a second signal exits immediately
    });
  }
  if (const auto created = client.post("/v1/workloads", file); !created)
    return complain(created.error(), exit_of(created.error().code));
  if (!typed.wait) {
    return say_change(target, true, {{"name", typed.name}},
                      typed.name + " has started: see `muster job runs " + typed.name +
                          "` and `muster logs`; `muster delete` deletes it\n");
  }
  bool ended = false;
  const Exit exit = wait_for_run(target, typed, ended);
  if (!ended) return complain({Code::Unavailable, typed.name + " may still be running"}, exit);
  const auto gone = client.remove("/v1/workloads/" + typed.name);
  return gone ? exit
              : complain({gone.error().code, typed.name + " was not deleted: " + gone.error().text},
                         exit);
}

}  // namespace

void add_jobs(CLI::App& app, Chosen& chosen) {
  CLI::App* group = add_group(app, "job", "Manage one-off and scheduled jobs");
  const auto typed = std::make_shared<JobArguments>();
  const auto named = [&](CLI::App* command) {
    command->add_option("name", typed->name, "the job")->type_name(kWorkloadName)->required();
    return command;
  };
  const auto order = [&](const char* verb, const char* what) {
    named(add_command(*group, chosen, verb, what, [typed, verb](const Target& target) {
      return say_results(target, AgentClient(target).post(typed->path() + "/" + verb, ""));
    }));
  };
  add_watch(*add_command(*group, chosen, "list", "List jobs with their next run and last result",
                         [](const Target& target) { return show(target, "/v1/jobs", jobs_text); }),
            chosen);
  add_watch(*named(add_command(
                *group, chosen, "runs", "List the recent runs of a job",
                [typed](const Target& target) { return show(target, typed->path(), runs_text); })),
            chosen);
  order("start", "Start a run now");
  order("suspend", "Suspend the schedule of a job");
  order("resume", "Resume the schedule of a job");
  CLI::App* run =
      add_command(app, chosen, "run", "Run a command once, on one node or on all", typed, run_once);
  run->add_option("--on", typed->on, "a node, or \"every node\"")->type_name("WHERE");
  run->add_option("--user", typed->user, "user to run as; default: the agent's user")
      ->type_name("USER");
  run->add_option("--timeout", typed->timeout, "stop the command after this time")
      ->type_name("DURATION");
  run->add_flag("--wait", typed->wait, "wait for the command, print its output and delete the job");
  run->add_option("command", typed->command, "after --: the program and its arguments")
      ->type_name("COMMAND")
      ->required();
}

}  // namespace muster::agent
