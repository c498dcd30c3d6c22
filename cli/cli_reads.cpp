// muster status, members, nodes: how an operator sees a cluster.
#include <chrono>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/ids.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_problems.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::string sealing_text(const json& secrets) {
  const std::string keys = words_in(secrets, "keys");
  if (const std::string problem = text(secrets, "problem"); !problem.empty())
    return "THIS MASTER " + problem;
  if (keys.empty()) return "not encrypted on the masters' disks: set secrets.keyring";
  const std::string first = keys.substr(0, keys.find(','));
  const std::string used = words_in(secrets, "keys_in_use");
  const bool all = !yes(secrets, "clear_text") && (used.empty() || used == first);
  return "encrypted with key " + first +
         (all ? "" : ", but not all yet: each master needs it first");
}

std::string or_dash(const std::string& value) { return value.empty() ? "-" : value; }

// An agent that is no master does not know; the status does not wait long for the coordinator.
bool brake_is_engaged(const Target& target, const json& status) {
  if (yes(status, "master") || !yes(status, "registered")) return yes(status, "brake_engaged");
  if (!target.own_node.empty()) return false;
  const auto answer =
      AgentClient(target).download("/v1/brake", std::size_t{1} << 20, std::chrono::seconds(1));
  return answer && yes(read_json(*answer), "engaged");
}

std::string status_text(const Target& target, const json& body) {
  std::string out;
  const auto line = [&](const std::string& name, const std::string& value) {
    out += name + std::string(14 - name.size(), ' ') + value + "\n";
  };
  const bool master = yes(body, "master");
  const std::string coordinator = text(body, "coordinator");
  line("cluster", text(body, "cluster"));
  if (const std::string id = text(body, "cluster_id"); !id.empty()) line("id", id);
  line("node", text(body, "node") + (master ? ", a master (" + text(body, "role") + ")" : "") +
                   ", version " + text(body, "version"));
  line("coordinator", coordinator.empty() ? "none known" : coordinator);
  const std::string refusal = text(body, "refusal");
  line("registered", yes(body, "registered")
                         ? "yes, lease for another " + digits(body, "lease_remaining_ms") + " ms"
                     : refusal.empty() ? "no"
                                       : "no: " + refusal);
  if (master) {
    line("quorum", yes(body, "quorum") ? "yes" : "NO: reads are stale, writes are refused");
    line("consensus", "term " + digits(body, "term") + ", applied " + digits(body, "index") +
                          " of " + digits(body, "commit_index") + " committed");
    line("nodes", digits(body, "nodes_alive") + " of " + digits(body, "nodes_total") + " alive");
    line("workloads",
         digits(body, "workloads_ready") + " of " + digits(body, "workloads_total") + " ready");
  }
  const json& members = field(body, "members");
  line("members", digits(members, "alive") + " alive, " + digits(members, "suspect") +
                      " suspect, " + digits(members, "failed") + " failed, " +
                      digits(members, "left") + " left");
  if (brake_is_engaged(target, body)) {
    line("BRAKE", "engaged: the work of failed nodes is not moved; see \"muster brake\"");
  }
  if (const std::string nodes = words_in(body, "unfenced_nodes"); !nodes.empty()) {
    line("NO FENCER",
         "on " + nodes + ": exclusive instances there outlive an agent that hangs or dies");
  }
  if (const json& secrets = field(body, "secrets"); secrets.is_object())
    line("secrets", sealing_text(secrets));
  std::string working;
  for (const json& part : objects(body, "parts")) {
    if (yes(part, "works")) working += (working.empty() ? "" : ", ") + text(part, "name");
    if (!yes(part, "works")) line("NOT WORKING", text(part, "name") + ": " + text(part, "why"));
  }
  if (!working.empty()) line("for services", working);
  if (yes(body, "state_failing")) line("DISK", "this agent cannot write: it starts nothing new");
  for (const json& one : objects(body, "conditions")) line("UNHEALTHY", text(one, "text"));
  for (const json& one : objects(body, "blocked"))
    line("BLOCKED", text(one, "node") + ": " + text(one, "why"));
  if (yes(body, "disk_failing")) line("DISK", "the consensus log cannot be written");
  for (const json& one : objects(body, "outsiders")) {
    line("OTHER CLUSTER", text(one, "name") + " at " + text(one, "address") +
                              " talks to this one and belongs to another cluster that is named the "
                              "same");
  }
  if (yes(body, "insecure")) line("INSECURE", "this agent does not authenticate its clients");
  return out + all_problems_text(target);
}

std::string members_text(const json& body) {
  TextTable table({"NAME", "STATE", "FOR", "ROLE", "ZONE", "GOSSIP", "HTTP", "VERSION"});
  for (const json& one : field(body, "members")) {
    table.add({text(one, "name"), text(one, "state"), age(one, "since_ms"),
               yes(one, "master") ? "master" : "worker", or_dash(text(one, "zone")),
               or_dash(text(one, "address")), or_dash(text(one, "http")), text(one, "version")});
  }
  return table.text();
}

// "0.25/2": reserved of what there is, in cores.
std::string cores_text(const json& node) {
  const auto cores = [&](const char* of) {
    char digits_of[32];
    std::snprintf(digits_of, sizeof digits_of, "%g",
                  static_cast<double>(number(field(node, of), "cpu_millis")) / 1000);
    return std::string(digits_of);
  };
  return cores("reserved") + "/" + cores("capacity");
}
std::string memory_text(const json& node) {
  const auto mebibytes = [&](const char* of) {
    return std::to_string(number(field(node, of), "memory_bytes") >> 20);
  };
  return mebibytes("reserved") + "/" + mebibytes("capacity");
}

// Membership sees it alive, and its agent has no stream to the coordinator: nothing is placed
// there.
std::string node_state(const json& node) {
  if (const json& parting = field(node, "parting"); parting.is_string()) return parting;
  const json& registered = field(node, "registered");
  const bool cut_off = registered.is_boolean() && !registered.get<bool>();
  return cut_off && text(node, "state") == "alive" ? "unregistered" : text(node, "state");
}

// A line for each reason why a node that takes workloads cannot hold them to their limits.
std::string unkept_limits_text(const json& body) {
  std::string lines;
  for (const json& one : field(body, "nodes")) {
    const json& unkept = field(one, "unkept_limits");
    if (!unkept.is_object() || !yes(one, "takes_workloads")) continue;
    std::map<std::string, std::string> names;  // by reason
    for (const auto& [name, why] : unkept.items()) {
      std::string& all = names[text(unkept, name.c_str())];
      all += (all.empty() ? "" : ", ") + name;
    }
    for (const auto& [why, all] : names) {
      lines += text(one, "name") + " cannot keep limits of " + all + ": " + why + "\n";
    }
  }
  return lines;
}

std::string maintenance_text(const json& node) {
  const std::string mode = text(node, "maintenance");
  if (mode == "draining") return "draining by " + moment(node, "drain_by");
  return mode == "none" ? "-" : or_dash(mode);
}

std::string volumes_text(const json& node) {
  const json& volumes = field(node, "volumes");
  if (!volumes.is_object()) return "-";
  std::string names;
  for (const auto& [name, path] : volumes.items())
    names += (names.empty() ? "" : ",") + shown(name);
  return or_dash(names);
}

std::string labels_text(const json& node) {
  const json& labels = field(node, "labels");
  std::string out;
  for (const auto& one : labels.items())
    out += (out.empty() ? "" : ",") + printable(one.key()) + "=" + text(labels, one.key().c_str());
  return or_dash(out);
}

std::string nodes_text(const json& body) {
  TextTable table({"NAME", "STATE", "FOR", "ROLE", "ZONE", "COPIES", "CPU", "MiB", "HTTP",
                   "FENCERS", "VOLUMES", "FAILURES", "MAINTENANCE", "LABELS", "TAINTS",
                   "CONDITIONS"});
  std::string unhealthy;
  for (const json& one : field(body, "nodes")) {
    std::string kinds;
    for (const json& condition : objects(one, "conditions")) {
      const std::string kind = text(condition, "kind");
      if (!kinds.ends_with(kind)) kinds += (kinds.empty() ? "" : ",") + kind;
      unhealthy += text(one, "name") + " is unhealthy: " + text(condition, "text") + "\n";
    }
    const json& certificate = field(field(body, "expired_certificates"), text(one, "name").c_str());
    if (certificate.is_object()) {
      unhealthy += "the certificate of " + text(one, "name") + " expired at " +
                   moment(certificate, "expired") + ": " + text(certificate, "remedy") + "\n";
    }
    if (const std::string why = text(one, "avoided"); !why.empty())
      unhealthy += text(one, "name") + " is chosen last: " + why + "\n";
    const std::size_t failures = objects(one, "setbacks").size();
    table.add({text(one, "name"), node_state(one), age(one, "since_ms"),
               yes(one, "master") ? "master" : "worker", or_dash(text(one, "zone")),
               yes(one, "takes_workloads") ? digits(one, "instances") : "none taken",
               cores_text(one), memory_text(one), or_dash(text(one, "http")),
               or_dash(words_in(one, "fencers", ",")), volumes_text(one),
               failures == 0 ? "-" : std::to_string(failures), maintenance_text(one),
               labels_text(one), or_dash(words_in(one, "taints", ",")), or_dash(kinds)});
  }
  table.drop_unused(
      {"FENCERS", "VOLUMES", "FAILURES", "MAINTENANCE", "LABELS", "TAINTS", "CONDITIONS"});
  return stale_line(body) + table.text() + unhealthy + unkept_limits_text(body);
}

}  // namespace

void add_reads(CLI::App& app, Chosen& chosen) {
  add_command(app, chosen, "status", "Show the state of this agent and its cluster",
              [](const Target& given) {
                const Target target = for_own_agent(given);
                return show(target, "/v1/status",
                            [&](const json& body) { return status_text(target, body); });
              });
  add_watch(
      *add_command(app, chosen, "members", "List the cluster members as this agent sees them",
                   [](const Target& target) { return show(target, "/v1/members", members_text); }),
      chosen);
  add_watch(
      *add_command(app, chosen, "nodes", "List the nodes with their capacity and conditions",
                   [](const Target& target) { return show(target, "/v1/nodes", nodes_text); }),
      chosen);
}

}  // namespace muster::agent
