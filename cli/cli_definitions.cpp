#include "cli/cli_definitions.h"

#include <vector>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_checks.h"
#include "cli/cli_client.h"
#include "cli/cli_output.h"
#include "workloads/spec/consul_definition.h"

namespace muster::agent {
namespace {

std::vector<CheckSpec> all_checks(const workloads::ConsulFile& file) {
  std::vector<CheckSpec> checks = file.checks;
  for (const RegisterService& one : file.services)
    checks.insert(checks.end(), one.checks.begin(), one.checks.end());
  return checks;
}

// `answer` is that of POST /v1/dry-run.
Exit show_definitions(const Target& target, const Result<std::string>& answer) {
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const nlohmann::json body = read_json(*answer);
  nlohmann::json results = nlohmann::json::array();
  for (const nlohmann::json& one : objects(body, "objects"))
    results.push_back(text(one, "kind") + " " + text(one, "name") + " " + text(one, "result"));
  return say_results(target,
                     write_json({{"results", results}, {"changed", yes(body, "changed")}}) + "\n");
}

}  // namespace

Exit validate_definitions(const Target& target, const std::string& text, const std::string& file) {
  const auto read = workloads::read_consul_file(text, file, "node");
  if (!read) return complain(read.error(), Exit::BadConfiguration);
  const std::size_t checks = all_checks(*read).size();
  return say_outcome(
      target,
      {{"file", file},
       {"kind", "consul"},
       {"services", read->services.size()},
       {"checks", checks},
       {"warnings", nlohmann::json::array()}},
      file + ": Consul definitions (services: " + std::to_string(read->services.size()) +
          ", checks: " + std::to_string(checks) + "), nothing wrong\n");
}

Exit apply_definitions(const Target& target, const std::string& text, const std::string& file,
                       bool dry_run, std::optional<Duration> wait) {
  // A mistake in the file is reported even if no agent answers.
  const AgentClient client(target);
  const Result<std::string> status = client.get("/v1/status");
  const NodeName node = status ? agent::text(read_json(*status), "node") : "node";
  const auto read = workloads::read_consul_file(text, file, node);
  if (!read) return complain(read.error(), Exit::BadConfiguration);
  if (!status) return complain(status.error(), exit_of(status.error().code));
  if (dry_run) return show_definitions(target, client.post("/v1/dry-run", text));
  const Exit done = say_results(target, client.post("/v1/workloads", text));
  return done == Exit::Done && wait ? wait_for_checks(target, all_checks(*read), *wait) : done;
}

}  // namespace muster::agent
