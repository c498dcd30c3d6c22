// `muster doctor`: lists the cluster's problems, each with a remedy.
#include <cstdio>
#include <memory>
#include <set>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/version.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_doctor_node.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_problems.h"
#include "cli/cli_series.h"
#include "failover/consensus/posix_snapshots.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr Duration kNodeTimeout = std::chrono::seconds(8);
constexpr std::size_t kAlertsReadMax = 20;

struct DoctorArguments {
  std::string master;
  std::string config = Target().config;
  std::string bundle;
};

// Returns the response to GET `path`. A failed request is recorded in `report` under "unread".
json read_into(const AgentClient& client, const std::string& path, json& report) {
  const auto answer = client.get(path);
  if (!answer) report["unread"][path] = answer.error().text;
  return answer ? read_json(*answer) : json();
}

// Simulates the failure of each node that runs all ready instances of some workload. No other
// workload can be lost with a single node.
void plan_node_losses(const AgentClient& client, json& report) {
  std::set<std::string> lone;
  for (const json& workload : objects(report["workloads"], "workloads")) {
    std::set<std::string> nodes;
    for (const json& one : objects(workload, "instances")) {
      if (text(one, "phase") == "ready" && !yes(one, "lost")) nodes.insert(text(one, "node"));
    }
    if (nodes.size() == 1 && !yes(workload, "job")) lone.merge(nodes);
  }
  for (const std::string& node : lone) {
    json plan = read_into(client, "/v1/plan?node_fails=" + node, report);
    report["plans"][node] = std::move(plan);
  }
}

void collect_cluster(const Target& target, bool for_bundle, json& report) {
  const AgentClient client(target);
  const auto read = [&](const std::string& name) {
    json answer = read_into(client, "/v1/" + name, report);
    report[name] = std::move(answer);
  };
  const bool reads_cluster = target.own_node.empty();
  if (reads_cluster) {
    for (const char* name : {"members", "masters"}) read(name);
  }
  read("problems");
  const bool has_quorum = report["masters"].is_object() && !yes(report["masters"], "stale");
  std::set<NodeName> nodes{text(report["status"], "node")};
  if (has_quorum) {
    for (const char* name : {"nodes", "workloads"}) read(name);
    for (const json& node : objects(report["nodes"], "nodes")) {
      if (yes(node, "registered")) nodes.insert(text(node, "name"));
    }
    if (nodes.size() > 1) plan_node_losses(client, report);
  }
  for (const auto& [node, answer] : ask_nodes(target, nodes, "diagnosis", kNodeTimeout))
    report[answer ? "diagnosis" : "unanswered"][node] =
        answer ? read_json(*answer) : json(answer.error().text);
  if (!for_bundle) return;
  if (has_quorum) {
    for (const char* name : {"alerts", "events", "brake"}) read(name);
    for (const json& alert : objects(report["alerts"], "alerts")) {
      if (report["alert_details"].size() == kAlertsReadMax) break;
      // The alert may have been resolved in the meantime.
      report["alert_details"].push_back(
          read_json(client.get("/v1/alerts/" + text(alert, "fingerprint")).value_or("{}")));
    }
  }
  if (reads_cluster) {
    for (const char* name : {"failovers", "services"}) read(name);
  }
  for (const auto& [node, answer] : ask_nodes(target, nodes, "settings", kNodeTimeout))
    report["settings"][node] = answer ? read_json(*answer) : json(answer.error().text);
}

// Returns the problems, followed by the advice. Entries of severity "note" describe planned states
// and are skipped.
std::vector<Finding> listed_problems(const json& list) {
  std::vector<Finding> found;
  for (const char* key : {"problems", "notes"}) {
    for (const json& one : objects(list, key)) {
      if (text(one, "severity") == "note") continue;
      const std::string kind = text(one, "kind");
      found.push_back({kind.substr(0, kind.find('-')), problem_line(one), text(one, "remedy"),
                       output_lines(one, "  output: ")});
    }
  }
  return found;
}

std::vector<Finding> examine_all(const Target& target, const DoctorArguments& typed, json& report) {
  if (!typed.master.empty()) return examine_this_node(typed.config, typed.master);
  const auto status = AgentClient(target).get("/v1/status");
  std::vector<Finding> found;
  if (status) {
    report["status"] = read_json(*status);
    collect_cluster(target, !typed.bundle.empty(), report);
    found = listed_problems(report["problems"]);
    for (Finding& one : evaluate_tests(report)) found.push_back(std::move(one));
    for (const char* key : {"blocked", "refusal"}) {
      const std::string why = text(report["status"], key);
      if (!why.empty() && !yes(report["status"], "registered"))
        found.push_back(
            {"node", text(report["status"], "node") + ": " + why, "see TROUBLESHOOTING.md"});
    }
    for (const auto& [path, why] : field(report, "unread").items()) {
      const std::string version = text(report["status"], "version");
      if (path == "/v1/masters") continue;
      found.push_back({"unread", path + " was not examined: " + why.get<std::string>(),
                       version == MUSTER_VERSION
                           ? "try again"
                           : "use the command of the agent's version, " + version});
    }
  } else {
    found.push_back({"agent", status.error().text, "see `journalctl -u muster`"});
  }
  const bool is_here = !target.address_given || typed.config != Target().config;
  if (is_here && !yes(field(report, "status"), "registered")) {
    for (Finding& one : examine_this_node(typed.config, "")) found.push_back(std::move(one));
  }
  return found;
}

Exit run_doctor(const Target& given, const DoctorArguments& typed) {
  const Target target = for_own_agent(given);
  json report{{"version", MUSTER_VERSION}};
  const std::vector<Finding> found = examine_all(target, typed, report);
  json list = json::array();
  std::string out;
  for (const Finding& one : found) {
    list.push_back({{"kind", one.kind}, {"problem", one.problem}, {"remedy", one.remedy}});
    out += shown(one.kind) + ": " + shown(one.problem) + "\n" + one.output +
           "  remedy: " + shown(one.remedy) + "\n";
  }
  for (const json& one : objects(field(report, "problems"), "notes")) {
    if (text(one, "severity") == "note") out += "note: " + problem_line(one) + "\n";
  }
  if (!target.own_node.empty() && report.contains("status"))
    out +=
        "note: only " + target.own_node + " is examined; other nodes need a token and a quorum\n";
  out += found.empty()
             ? "no problems found\n"
             : std::to_string(found.size()) + (found.size() == 1 ? " problem\n" : " problems\n");
  std::fputs((target.json() ? write_json({{"findings", list}}) + "\n" : out).c_str(), stdout);
  if (!typed.bundle.empty()) {
    report["findings"] = std::move(list);
    redact(report);
    const Status written =
        failover::write_private_file(typed.bundle, write_ascii_json(report, 1) + "\n");
    if (!written) return complain(written.error(), Exit::Failed);
    if (!target.json())
      std::printf("wrote %s; it has names and addresses, but no secrets\n", typed.bundle.c_str());
  }
  return found.empty() ? Exit::Done : Exit::Failed;
}

}  // namespace

void add_doctor(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<DoctorArguments>();
  CLI::App* doctor =
      add_command(app, chosen, "doctor",
                  "Check the cluster, and print each problem with its remedy", typed, run_doctor);
  doctor->add_option("master", typed->master,
                     "HOST[:PORT] of a master: only check whether this machine could join it");
  doctor
      ->add_option("-c,--config", typed->config,
                   "the file to check if this node's agent does not work")
      ->type_name("FILE")
      ->capture_default_str();
  refuse_dash(doctor->add_option("--bundle", typed->bundle,
                                 "also write what a bug report needs, without secrets"))
      ->type_name("FILE");
}

}  // namespace muster::agent
