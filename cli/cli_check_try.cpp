// `muster check try`: runs checks once with the agent's probers, without a cluster.
#include <csignal>
#include <cstdio>
#include <memory>

#include <nlohmann/json.hpp>

#include "agent/config/yaml_config.h"
#include "agent/runtime/workloads/asio_checks.h"
#include "base/json_text.h"
#include "base/serving/check_message.h"
#include "base/value_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_checks.h"
#include "cli/cli_output.h"
#include "workloads/process/posix_user.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using SecretValues = std::map<std::string, std::string>;

Result<SecretValues> read_secret_files(const std::vector<std::string>& arguments) {
  SecretValues values;
  for (const std::string& argument : arguments) {
    const std::size_t equals = argument.find('=');
    if (equals == argument.npos) return fail(Code::InvalidArgument, "--secret: expected NAME=FILE");
    // The error omits the file name, because the user may have typed the secret's value there.
    auto value = read_input(argument.substr(equals + 1));
    if (!value)
      return fail(Code::InvalidArgument,
                  "--secret: cannot read the file of " + in_quotes(argument.substr(0, equals)));
    values[argument.substr(0, equals)] = std::move(*value);
  }
  return values;
}

json check_result_json(const CheckSpec& spec, const health::ProbeResult& result) {
  json performance = json::array();
  for (const health::PerformanceValue& one : result.performance)
    performance.push_back({{"label", one.label}, {"value", one.value}, {"unit", one.unit}});
  return {{"name", spec.name},
          {"state", to_text(result.state)},
          {"message", check_message(result.message)},
          {"latency_seconds", seconds(result.took)},
          {"performance", std::move(performance)}};
}

void print_check_result(const CheckSpec& spec, const health::ProbeResult& result) {
  std::printf(
      "%s: %s after %s: %s\n", spec.name.c_str(), std::string(to_text(result.state)).c_str(),
      value_text(seconds(result.took), "s").c_str(), shown(check_message(result.message)).c_str());
  for (const health::PerformanceValue& one : result.performance)
    std::printf("  %s = %g%s%s\n", shown(one.label).c_str(), one.value, one.unit.empty() ? "" : " ",
                one.unit.c_str());
}

void warn_of_difference(const std::string& why) {
  complain({Code::PermissionDenied, "warning: the agent may get other results: " + why},
           Exit::Done);
}

// Returns the settings of this machine's agent, or the default settings if there is no agent.
Result<WorkloadContext> context_of_local_agent(const Target& target,
                                               const std::string& config_file) {
  ConfigContext context;
  context.offline = true;
  const Result<Config> config =
      load_config(config_file.empty() ? target.config : config_file, context);
  if (config) {  // Run as the agent's user, which is the owner of the data directory.
    if (const Status same = workloads::become_owner_of(config->data_dir); !same)
      warn_of_difference(same.error().text + "; use sudo");
    return context_for_check_try(*config);
  }
  if (!config_file.empty()) return tl::unexpected(config.error());
  if (!target.unread.empty()) warn_of_difference(target.unread);
  WorkloadContext defaults;
  defaults.agent_id = "try";
  return defaults;
}

}  // namespace

Exit try_checks(const Target& target, const std::string& file,
                const std::vector<std::string>& secrets, const std::string& config) {
  const auto values = read_secret_files(secrets);
  if (!values) return complain(values.error(), Exit::Usage);
  auto manifest = read_input(file).and_then(
      [&](const std::string& text) { return workloads::parse_manifest(text, input_name(file)); });
  if (!manifest) return complain(manifest.error(), Exit::BadConfiguration);
  std::vector<CheckSpec>& checks = manifest->checks;
  std::erase_if(checks,
                [](const CheckSpec& spec) { return spec.probe.kind == ProbeKind::Heartbeat; });
  if (checks.empty()) {
    return complain({Code::InvalidArgument,
                     input_name(file) + " has no check that can be run: a check has `kind: Check`, "
                                        "and a heartbeat check only waits for pings"},
                    Exit::BadConfiguration);
  }
  for (const CheckSpec& spec : checks) {
    for (const std::string& name : secrets_of(spec.probe)) {
      if (values->contains(name)) continue;
      return complain({Code::InvalidArgument,
                       "check " + spec.name + " uses a secret: add --secret " + name + "=FILE"},
                      Exit::Usage);
    }
  }
  const Result<WorkloadContext> context = context_of_local_agent(target, config);
  if (!context) return complain(context.error(), Exit::BadConfiguration);
  const auto on_broken_pipe = std::signal(SIGPIPE, SIG_IGN);  // a target may close its connection
  const std::vector<health::ProbeResult> results = run_checks_once(*context, checks, *values);
  std::signal(SIGPIPE, on_broken_pipe);
  json all = json::array();
  bool good = true;
  for (std::size_t i = 0; i < checks.size(); ++i) {
    target.json() ? all.push_back(check_result_json(checks[i], results[i]))
                  : print_check_result(checks[i], results[i]);
    good = good && results[i].state <= CheckState::Warning;
  }
  if (target.json()) say_json(write_json(json{{"checks", std::move(all)}}) + "\n");
  return good ? Exit::Done : Exit::Failed;
}

}  // namespace muster::agent
