// `muster reload`: makes the running agent on this machine reload its configuration.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/config/yaml_config.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_client.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/posix_reload.h"

namespace muster::agent {
namespace {

constexpr Duration kReloadTimeout = std::chrono::seconds(30);

Exit reload(const Target& target, const std::string& file) {
  ConfigContext context;
  context.offline = true;  // the agent's own flags are not known here
  const auto config = load_config(file, context);
  if (!config) {
    complain(config.error(), Exit::BadConfiguration);
    return complain({Code::InvalidArgument, "nothing was reloaded: the old settings still apply"},
                    Exit::BadConfiguration);
  }
  const auto result = ask_for_reload(config->data_dir, kReloadTimeout);
  if (!result) return complain(result.error(), exit_of(result.error().code));
  std::string lines;
  for (const std::string& line : result->done) lines += shown(line) + "\n";
  say_change(target, result->changed, {{"results", result->done}, {"refused", result->refused}},
             lines);
  for (const std::string& line : result->refused) {
    complain({Code::InvalidArgument, line}, Exit::BadConfiguration);
  }
  return result->refused.empty() ? Exit::Done : Exit::BadConfiguration;
}

}  // namespace

void add_reload(CLI::App& app, Chosen& chosen) {
  const auto file = std::make_shared<std::string>(Target{}.config);
  add_word_alone(app, chosen, "reload", "Reload the configuration of the agent on this machine",
                 [file](const Target& target) { return reload(target, *file); })
      ->add_option("-c,--config", *file, "the file that the agent was started with")
      ->type_name("FILE")
      ->capture_default_str();
}

}  // namespace muster::agent
