// Inspects the tree of subcommands and options, for help, completion and usage errors.
//
// A driver (CLI11, stdout). A usage error names what is missing or unknown, and lists the
// alternatives.
#pragma once

#include <string>
#include <vector>

#include "cli/cli_commands.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the namespace of CLI11
class App;
class Option;
class ParseError;
}  // namespace CLI

namespace muster::agent {

// Returns the full name of a command, such as "muster kv put".
[[nodiscard]] std::string command_path(const CLI::App& command);
// subcommands_of() returns the names of a command's subcommands. options_of() returns the names of
// its options, with dashes, including the options of its parent commands.
[[nodiscard]] std::vector<std::string> subcommands_of(const CLI::App& command);
[[nodiscard]] std::vector<std::string> options_of(const CLI::App& command);
// Returns the command's own options and positional arguments, in their order.
[[nodiscard]] std::vector<const CLI::Option*> options_in(const CLI::App& command);

// Returns one line that explains a usage error and says what to write instead.
[[nodiscard]] std::string complaint(const CLI::App& app, const CLI::ParseError& error,
                                    const std::vector<std::string>& arguments);

// Implements `muster help COMMAND...` and `muster help all`.
Exit help(const CLI::App& app, const std::vector<std::string>& names);

}  // namespace muster::agent
