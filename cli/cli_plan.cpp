// `muster plan`: simulates a failure, a drain or a change without applying it.
#include "cli/cli_plan.h"

#include <array>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_manifest_files.h"
#include "cli/cli_output.h"
#include "cli/text_table.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct WhatIfArguments {
  std::vector<std::string> nodes;
  std::string zone;
  std::string drain;
  std::string deadline;
  std::string file;
};

std::string forecast_time(const json& object, const char* key) {
  const json& value = field(object, key);
  if (!value.is_number()) return "-";
  std::array<char, 32> out{};
  std::snprintf(out.data(), out.size(), "%.1fs", value.get<double>());
  return out.data();
}

std::string forecast_steps_text(const json& body) {
  const std::vector<json> steps = objects(body, "steps");
  if (steps.empty()) return "no instance would be placed or stopped\n";
  TextTable table({"AT", "STEP", "WORKLOAD", "INSTANCE", "NODE", "READY", "WHY"});
  bool guessed = false;
  for (const json& step : steps) {
    const bool by_probes = text(step, "timed_by") == "probes";
    guessed = guessed || by_probes;
    table.add({forecast_time(step, "at_seconds"), text(step, "action"), text(step, "workload"),
               digits(step, "instance"), text(step, "node"),
               forecast_time(step, "ready_seconds") + (by_probes ? "*" : ""),
               text(step, "reason")});
  }
  return table.text() +
         (guessed ? "* estimated from its probes: no start time has been measured\n" : "");
}

std::string forecast_text(const json& body) {
  std::string out;
  if (const std::string failed = words_in(body, "failed"); !failed.empty()) {
    out += "failing: " + failed + "\n";
  }
  if (yes(body, "quorum_lost")) {
    out += "NO QUORUM would be left: nothing is moved, and exclusive workloads stop\n";
  }
  if (yes(body, "brake")) {
    out += "THE BRAKE would be engaged: the work of failed nodes is not moved\n";
  }
  if (yes(body, "new_coordinator")) out += "another master would be the coordinator\n";
  out += forecast_steps_text(body);
  for (const json& one : objects(body, "unplaceable")) {
    const std::string head =
        text(one, "workload") + (yes(one, "already") ? " would still" : " would") + " not fit: ";
    for (const json& reason : field(one, "reasons")) {
      if (reason.is_string()) out += head + shown(reason.get<std::string>()) + "\n";
    }
  }
  for (const json& one : objects(body, "waiting")) {
    out += text(one, "workload") + " would wait: " + text(one, "why") + "\n";
  }
  if (!yes(body, "complete")) out += "INCOMPLETE: the simulation stopped before the last step\n";
  return out;
}

// Validates the file locally first, so that an error names the file, line and column.
Exit what_if_applied(const Target& target, const std::string& file) {
  auto yaml = read_manifest_files({file}).and_then([](const auto& files) {
    return workloads::parse_manifest(files).and_then(
        [&](const auto& /*valid*/) { return workloads::join_files(files); });
  });
  if (!yaml) return complain(yaml.error(), Exit::BadConfiguration);
  const auto answer = AgentClient(target).post("/v1/plan", std::move(*yaml));
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json body = read_json(*answer);
  if (target.json() || !body.is_object()) return say_json(*answer);
  std::fputs(forecast_text(body).c_str(), stdout);
  return Exit::Done;
}

Exit ask_what_if(const Target& target, const WhatIfArguments& typed) {
  if (!typed.file.empty()) return what_if_applied(target, typed.file);
  std::string query;
  for (const std::string& node : typed.nodes) {
    query += (query.empty() ? "node_fails=" : ",") + percent_encoded(node);
  }
  if (!typed.zone.empty()) query = "zone_fails=" + percent_encoded(typed.zone);
  if (!typed.drain.empty()) query = "drain=" + percent_encoded(typed.drain);
  if (query.empty()) {
    return complain({Code::InvalidArgument,
                     "muster plan needs one of --node-fails, --zone-fails, --drain and --apply"},
                    Exit::Usage);
  }
  if (!typed.deadline.empty()) {
    if (const auto time = parse_duration(typed.deadline); !time) {
      return complain({Code::InvalidArgument, "--deadline: " + time.error().text}, Exit::Usage);
    }
    query += "&deadline=" + percent_encoded(typed.deadline);
  }
  return show(target, "/v1/plan?" + query, forecast_text);
}

}  // namespace

Exit show_dry_run(const Target& target, const std::string& query, const WouldChange& would_change) {
  const std::string path = "/v1/plan?" + query;
  if (!target.json()) return show(target, path, forecast_text);
  const auto answer = AgentClient(target).get(path);
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json forecast = read_json(*answer);
  if (!forecast.is_object()) return say_json(*answer);
  const Result<bool> changes = would_change(forecast);
  if (!changes) return complain(changes.error(), exit_of(changes.error().code));
  return say_change(target, *changes, forecast, "");
}

void add_plan(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<WhatIfArguments>();
  CLI::App* plan =
      add_command(app, chosen, "plan", "Simulate a failure, drain or change without applying it",
                  typed, ask_what_if);
  CLI::Option* nodes = plan->add_option("--node-fails", typed->nodes,
                                        "simulate the failure of this node; can be repeated")
                           ->type_name(kNodeName)
                           ->allow_extra_args(false);
  CLI::Option* zone = plan->add_option("--zone-fails", typed->zone,
                                       "simulate the failure of all nodes in this zone")
                          ->type_name("ZONE")
                          ->excludes(nodes);
  CLI::Option* drained = plan->add_option("--drain", typed->drain, "simulate a drain of this node")
                             ->type_name(kNodeName)
                             ->excludes(nodes, zone);
  plan->add_option("--deadline", typed->deadline, "deadline of that drain; default: 1h")
      ->type_name("DURATION")
      ->needs(drained);
  plan->add_option("--apply", typed->file, "simulate applying this file; - is standard input")
      ->type_name("FILE")
      ->excludes(nodes, zone, drained);
}

}  // namespace muster::agent
