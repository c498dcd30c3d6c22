// Shell completion for the muster command line.
//
// A driver (CLI11, stdout, an agent's API). The completion scripts call muster itself, so they know
// every subcommand, flag and name.
#pragma once

#include <string>
#include <vector>

#include "cli/cli_client.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the namespace of CLI11
class App;
}

namespace muster::agent {

// Prints the completions of the last element of `typed`, which may be empty. Each line has a
// completion and, after a tab, its description. The line ":files" makes the shell complete file
// names. Errors are not reported.
Exit complete(const CLI::App& app, const Target& target, const std::vector<std::string>& typed);

}  // namespace muster::agent
