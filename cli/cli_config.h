// Functions that the subcommands for config sets and secrets share.
//
// A driver, for cli_config.cpp, cli_render.cpp and cli_secrets.cpp.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/model/config_commands.h"
#include "cli/cli_groups.h"

namespace muster::agent {

// Returns the contents of the `files` of a response, by file name.
[[nodiscard]] std::map<std::string, std::string> contents_in(const nlohmann::json& object);

void add_render(CLI::App& config, Chosen& chosen);
void add_rollout_wait(CLI::App& put, bool& wait, std::string& timeout);

}  // namespace muster::agent
