// `muster workloads`: lists the workloads, or the instances of one workload.
#include "cli/cli_workloads.h"

#include <cstdio>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/ids.h"
#include "base/json_text.h"
#include "base/model/legacy_texts.h"
#include "base/problem.h"
#include "base/value_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_problems.h"
#include "cli/cli_series.h"
#include "cli/text_table.h"
#include "workloads/spec/command_warnings.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kOutagesListedMax = 5;

std::string or_dash(const std::string& value) { return value.empty() ? "-" : value; }

std::string places_of(const json& workload) {
  std::string places;
  for (const json& one : field(workload, "instances")) {
    const std::string phase = phase_of(one);
    places += (places.empty() ? "" : " ") + text(one, "node");
    if (phase != "ready") {
      places += "(" + phase + ")";
    } else if (const std::string standing = text(one, "standing");
               !standing.empty() && standing != "standby") {
      places += "(" + standing + ")";
    }
  }
  return or_dash(places);
}

std::string port_text(const json& object) {
  return number(object, "port") == 0 ? "-" : digits(object, "port");
}

std::string failovers_text(const json& workload) {
  const std::size_t count = objects(workload, "setbacks").size();
  return count == 0 ? "-" : std::to_string(count);
}

std::string unmanaged_line(const json& workload) {
  if (!yes(workload, "unmanaged")) return "";
  return text(workload, "name") + " is not managed: neither probed, restarted nor moved\n";
}

// Returns the instance's role in its workload, such as "exclusive", "active" or "standby".
std::string standing_text(const json& workload, const json& instance) {
  if (yes(instance, "exclusive")) return "exclusive";
  if (!yes(workload, "has_active") || yes(instance, "lost")) return "-";
  const std::string standing = text(instance, "standing");
  return standing == "standby" && yes(instance, "active") ? "chosen" : standing;
}

// Returns the rollout's state in parentheses if that state is unusual.
std::string rollout_remark(const json& workload) {
  const std::string state = text(field(workload, "rollout"), "state");
  return state.empty() || state == "done" || state == "rolling" ? "" : " (" + state + ")";
}

std::string workloads_text(const json& body) {
  TextTable table({"NAME", "READY", "REVISION", "PORT", "FAILOVERS", "NODES"});
  std::string remarks;
  for (const json& one : field(body, "workloads")) {
    table.add({text(one, "name"),
               yes(one, "job") ? "job" : digits(one, "ready") + "/" + digits(one, "wanted"),
               digits(one, "revision") + rollout_remark(one), port_text(one), failovers_text(one),
               places_of(one)});
    const std::string progress = progress_of(one);
    if (!progress.empty()) remarks += text(one, "name") + ": " + progress + "\n";
    remarks += unmanaged_line(one) + reasons_of(one);
  }
  table.drop_unused({"FAILOVERS"});
  return stale_line(body) + table.text() + remarks;
}

// Returns the last measured resource usage, by instance ID. Omits nodes that do not answer quickly.
std::map<std::int64_t, json> usage_of(const Target& target, const json& workload) {
  constexpr std::size_t kNodesAskedMax = 128;
  std::set<NodeName> nodes;
  for (const json& one : objects(workload, "instances")) {
    if (number(one, "pid") != 0 && !yes(one, "lost") && nodes.size() < kNodesAskedMax)
      nodes.insert(text(one, "node"));
  }
  if (target.watch || yes(workload, "stale")) nodes.clear();
  std::map<std::int64_t, json> usage;
  for (const auto& [node, answer] : ask_nodes(target, nodes, "usage", std::chrono::seconds(1))) {
    for (json& one : objects(read_json(answer.value_or("")), "instances"))
      usage[number(one, "instance")] = one;
  }
  return usage;
}

std::string measured_text(const json& usage, const char* key, std::string_view unit) {
  const json& value = field(usage, key);
  return value.is_number() ? value_text(value.get<double>(), unit) : "-";
}

std::string traffic_text(const json& traffic) {
  std::string out;
  for (const json& one : objects(traffic, "taken_out")) {
    out += text(one, "endpoint") +
           (yes(one, "on_trial") ? " is on probation at" : " is taken out by") +
           " the load balancer on " + text(one, "load_balancer") + ": " + text(one, "why") + "\n";
  }
  for (const json& one : objects(traffic, "slow")) {
    out += text(one, "endpoint") + " is slow for the load balancer on " +
           text(one, "load_balancer") + ": " + text(one, "why") + "\n";
  }
  return out;
}

std::string workload_text(const Target& target, const json& body) {
  std::map<std::int64_t, json> usage = usage_of(target, body);
  const std::string progress = progress_of(body);
  std::vector<std::string> head{"INSTANCE", "NODE",     "PHASE",   "FOR",      "PID",
                                "RESTARTS", "CPU",      "MEMORY",  "REQUESTS", "FAILED",
                                "TIME",     "STANDING", "ADDRESS", "WHY"};
  if (!progress.empty()) head.insert(head.end() - 1, "REVISION");
  std::map<std::int64_t, json> requests;
  for (json& one : objects(field(body, "traffic"), "instances")) {
    // With --watch, the ever-changing request rates would cause every line to be printed again.
    if (!target.watch) requests[number(one, "instance")] = one;
  }
  TextTable table(head);
  for (const json& one : field(body, "instances")) {
    const json& counted = requests[number(one, "instance")];
    std::vector<std::string> row{
        digits(one, "instance"),
        text(one, "node"),
        phase_of(one),
        age(one, "at_ms"),
        number(one, "pid") == 0 ? "-" : digits(one, "pid"),
        digits(one, "restarts"),
        measured_text(usage[number(one, "instance")], "cpu", "ratio"),
        measured_text(usage[number(one, "instance")], "memory_bytes", "bytes"),
        measured_text(counted, "requests_per_second", "1/s"),
        measured_text(counted, "failed_ratio", "ratio"),
        measured_text(counted, "response_seconds", "s"),
        standing_text(body, one),
        or_dash(text(one, "floating_address")),
        why_of(one)};
    if (!progress.empty()) row.insert(row.end() - 1, digits(one, "revision"));
    table.add(std::move(row));
  }
  table.drop_unused({"REQUESTS", "FAILED", "TIME", "STANDING", "ADDRESS"});
  // The usage is omitted with --watch for the same reason.
  if (target.watch) table.drop_unused({"CPU", "MEMORY"});
  std::string out = stale_line(body) + workload_status_line(body) + "\n" + table.text() +
                    traffic_text(field(body, "traffic")) + unmanaged_line(body) + reasons_of(body);
  for (const json& one : objects(body, "setbacks")) {
    out += "not acknowledged: " + moment(one, "at") + " " + text(one, "what") + "\n";
  }
  // With --watch, the uptime would be printed again at every small increase.
  if (target.watch || !field(body, "uptime_30d").is_number()) return out;
  return out + "uptime: " + both_uptimes_text(body) + "\n" + outages_text(body, kOutagesListedMax);
}

Exit show_workloads(const Target& target, const std::string& name) {
  if (name.empty()) return show(target, "/v1/workloads", workloads_text);
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no workload is called " + in_quotes(name)}, Exit::NotFound);
  }
  return show(target, "/v1/workloads/" + name,
              [&](const json& body) { return workload_text(target, body); });
}

}  // namespace

std::string phase_of(const json& instance) {
  // An instance that finished before its node was lost stays "done", because it is not replaced.
  if (yes(instance, "lost") && text(instance, "phase") != "done") return "lost";
  return yes(instance, "failed") ? "failed" : text(instance, "phase");
}

std::string progress_of(const json& workload) {
  std::int64_t updated = 0;
  bool changing = false;
  for (const json& one : field(workload, "instances")) {
    if (yes(one, "lost")) continue;
    const bool current = number(one, "revision") == number(workload, "revision");
    updated += current && text(one, "wanted") == "run" ? 1 : 0;
    changing = changing || !current;
  }
  if (!changing || number(workload, "wanted") == 0) return "";
  return std::to_string(updated) + " of " + digits(workload, "wanted") + " at revision " +
         digits(workload, "revision");
}

std::string reasons_of(const json& workload) {
  std::string out;
  for (const json& reason : field(workload, "unplaceable")) {
    if (!reason.is_string()) continue;
    out += text(workload, "name") + " cannot be placed: " + shown(reason.get<std::string>()) + "\n";
  }
  const std::string waiting = text(workload, "waiting");
  const bool is_said = !out.empty() && waiting.starts_with(kNoNodeCanTakeIt);
  if (!waiting.empty() && !is_said) out += text(workload, "name") + " waits: " + waiting + "\n";
  return out;
}

std::string remark_on(const json& instance) {
  const json& files = field(instance, "files");
  if (phase_of(instance) == "ready" && !text(files, "kept").empty())
    return "files stay as they are: " + text(files, "kept");
  if (phase_of(instance) == "ready" && yes(files, "waits_for_restart"))
    return "waits for its turn to restart";
  const std::string why = text(instance, "why");
  return phase_of(instance) == "ready" && why != "adopted" ? why : "";
}

std::string why_of(const json& instance) {
  if (phase_of(instance) == "ready") {  // omit the messages from before it became ready
    const std::string remark = remark_on(instance);
    return remark.empty() ? text(instance, "reason") : remark;
  }
  std::string why = text(instance, "probe");
  if (why.empty()) why = text(instance, "why");
  if (why.empty()) why = text(instance, "reason");
  if (yes(instance, "moving")) return why + "; to be moved";
  const std::string next = text(instance, "next_start");
  return next.empty() ? why : why + "; next start " + shown_time(next);
}

std::string failure_of(const json& workload) {
  const std::string name = text(workload, "name");
  for (const json& instance : objects(workload, "instances")) {
    if (number(instance, "revision") != number(workload, "revision")) continue;
    if (yes(instance, "moving")) continue;
    const std::string phase = phase_of(instance);
    if (phase != "failed" && phase != "refused") continue;
    std::string message = "instance " + digits(instance, "instance") + " of ";
    message.append(name).append(" on " + text(instance, "node")).append(" is " + phase + ": ");
    return message.append(why_of(instance))
        .append("\n\"muster restart " + name + "\" runs it again");
  }
  return "";
}

std::string workload_status_line(const json& workload) {
  if (number(workload, "revision") == 0) return text(workload, "name") + ": stopped";
  if (yes(workload, "job"))
    return text(workload, "name") + ": a job, " + digits(workload, "running") + " running";
  const std::string progress = progress_of(workload);
  const std::string node = text(workload, "active_node");
  const std::string active = !yes(workload, "has_active") ? ""
                             : node.empty()               ? "none active, "
                                                          : "active on " + node + ", ";
  return text(workload, "name") + ": " + digits(workload, "ready") + " of " +
         digits(workload, "wanted") + " ready, " + active +
         (progress.empty() ? "revision " + digits(workload, "revision") : progress) +
         rollout_remark(workload);
}

std::vector<std::string> warn_of_shell_syntax(const std::vector<WorkloadSpec>& specs) {
  std::vector<std::string> all;
  for (const WorkloadSpec& spec : specs) {
    for (const std::string& warning : workloads::command_warnings(spec)) {
      std::fprintf(stderr, "muster: warning: %s\n", warning.c_str());
      all.push_back(warning);
    }
  }
  return all;
}

void add_workloads(CLI::App& app, Chosen& chosen) {
  const auto name = std::make_shared<std::string>();
  CLI::App* workloads =
      add_command(app, chosen, "workloads", "List workloads, or the instances of one",
                  [name](const Target& target) { return show_workloads(target, *name); });
  workloads->add_option("name", *name, "show only this workload, with its instances")
      ->type_name(kWorkloadName);
  add_watch(*workloads, chosen);
}

}  // namespace muster::agent
