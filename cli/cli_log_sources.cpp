#include "cli/cli_log_sources.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "base/ids.h"
#include "base/json_text.h"
#include "cli/cli_answers.h"
#include "cli/cli_client.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// The list under `key` in the answer to GET `path`.
Result<std::vector<json>> read_list(const Target& target, const std::string& path,
                                    const char* key) {
  const auto answer = AgentClient(target).get(path);
  if (!answer) return tl::unexpected<Error>(answer.error());
  const json body = read_json(*answer);
  if (!field(body, key).is_array()) {
    return fail(Code::Internal, "the answer to " + path + " holds no " + key);
  }
  return objects(body, key);
}

// One node does not know whether a workload has ended for good, so each counts as wanted.
std::vector<json> workloads_with_logs(const std::vector<json>& logs, const std::string& node) {
  std::map<std::string, json> instances;
  for (const json& log : logs) {
    json& running = instances[raw_text(log, "workload")];
    if (!yes(log, "ended"))
      running.push_back({{"instance", field(log, "instance")}, {"node", node}});
  }
  std::vector<json> workloads;
  workloads.reserve(instances.size());
  for (auto& [name, running] : instances)
    workloads.push_back({{"name", name}, {"wanted", 1}, {"instances", std::move(running)}});
  return workloads;
}

}  // namespace

std::string raw_text(const json& object, const char* key) {
  const json& value = field(object, key);
  return value.is_string() ? value.get<std::string>() : "";
}

Result<LogNodes> log_nodes(const Target& target) {
  LogNodes nodes;
  if (!target.own_node.empty()) {
    nodes[target.own_node] = {target.address, "alive"};
    return nodes;
  }
  const auto list = read_list(target, "/v1/nodes", "nodes");
  if (!list) return tl::unexpected<Error>(list.error());
  for (const json& node : *list) {
    if (!parse_address(raw_text(node, "http"))) continue;
    nodes[raw_text(node, "name")] = {raw_text(node, "http"), raw_text(node, "state")};
  }
  return nodes;
}

Result<std::vector<json>> log_workloads(const Target& target) {
  if (target.own_node.empty()) return read_list(target, "/v1/workloads", "workloads");
  const auto logs = read_list(target, "/v1/logs", "logs");
  if (!logs) return tl::unexpected<Error>(logs.error());
  return workloads_with_logs(*logs, target.own_node);
}

}  // namespace muster::agent
