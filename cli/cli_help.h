// The layout of `muster --help` and `muster help all`: groups of commands, examples and aliases.
//
// A driver (CLI11).
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the namespace of CLI11
class App;
}

namespace muster::agent {

// Pre: all commands have been added. Each needs a group and an example in cli_help.cpp.
void complete_help(CLI::App& app);

// Returns the arguments with an alias, such as `ps`, replaced by its command.
[[nodiscard]] std::vector<std::string> without_alias(const CLI::App& app,
                                                     std::vector<std::string> arguments);

}  // namespace muster::agent
