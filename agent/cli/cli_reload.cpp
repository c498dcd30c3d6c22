// muster reload: an agent that runs takes what has changed in its configuration.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_client.h"
#include "agent/cli/cli_groups.h"
#include "agent/cli/cli_output.h"
#include "agent/cli/posix_reload.h"
#include "agent/config/yaml_config.h"

namespace muster::agent {
namespace {

constexpr Duration kPatience = std::chrono::seconds(30);

Exit reload(const Target& target, const std::string& file) {
  ConfigContext context;
  context.offline = true;  // the agent knows its own command line
  const auto config = load_config(file, context);
  if (!config) {
    complain(config.error(), Exit::BadConfiguration);
    return complain({Code::InvalidArgument, "nothing was reloaded: what held before still holds"},
                    Exit::BadConfiguration);
  }
  const auto word = ask_for_reload(config->data_dir, kPatience);
  if (!word) return complain(word.error(), exit_of(word.error().code));
  std::string lines;
  for (const std::string& line : word->done) lines += shown(line) + "\n";
  say_change(target, word->changed, {{"results", word->done}, {"refused", word->refused}}, lines);
  for (const std::string& line : word->refused) {
    complain({Code::InvalidArgument, line}, Exit::BadConfiguration);
  }
  return word->refused.empty() ? Exit::Done : Exit::BadConfiguration;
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
