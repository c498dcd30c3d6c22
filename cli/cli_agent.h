// How does the command line read a file, and say what went wrong?
//
// A driver (files, stdin, stderr).
#pragma once

#include <string>

#include "base/error.h"
#include "cli/cli_commands.h"

namespace muster::agent {

// The text of a file, or of standard input for `-`. Fails as read_yaml_text() does.
[[nodiscard]] Result<std::string> read_input(const std::string& path);
// What messages call `path`.
[[nodiscard]] std::string input_name(const std::string& path);

// Each line of an error on stderr, behind "muster: ". Returns `exit`.
Exit complain(const Error& error, Exit exit);

}  // namespace muster::agent
