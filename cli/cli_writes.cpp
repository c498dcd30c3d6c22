// `muster delete` and `muster restart`.
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "base/ids.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"

namespace muster::agent {
namespace {

Exit no_workload(const std::string& name) {
  return complain({Code::NotFound, "no workload is called " + in_quotes(name)}, Exit::NotFound);
}

}  // namespace

void add_writes(CLI::App& app, Chosen& chosen) {
  const auto name = std::make_shared<std::string>();
  const auto on_workload = [&](const char* verb, const char* what, const auto& ask) {
    CLI::App* word = add_command(app, chosen, verb, what, [name, ask](const Target& target) {
      if (!valid_name(*name)) return no_workload(*name);
      return say_results(target, ask(AgentClient(target), "/v1/workloads/" + *name));
    });
    word->add_option("name", *name, "the workload")->type_name(kWorkloadName)->required();
    return word;
  };
  const auto keep = std::make_shared<bool>();
  on_workload("delete", "Delete a workload and its revisions, and stop its instances",
              [keep](const AgentClient& client, const std::string& path) {
                return client.remove(path + (*keep ? "?keep" : ""));
              })
      ->footer("To stop replicas and keep their workload, use `muster scale NAME 0`.")
      ->add_flag("--keep", *keep, "delete the workload, and leave its systemd unit running");
  on_workload("restart", "Restart a workload's instances in batches, or run a finished job again",
              [](const AgentClient& client, const std::string& path) {
                return client.post(path + "/restart", "");
              });
}

}  // namespace muster::agent
