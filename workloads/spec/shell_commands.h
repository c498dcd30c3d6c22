// Splits a shell script into its simple commands.
//
// Pure. It knows enough of the syntax to distinguish commands from text, and expands nothing.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::workloads {

// Each command is one line, with spaces between its words. Comments and here-documents are left
// out. Quoted text stays within its command, except after `-c`, where it is a script again.
[[nodiscard]] std::vector<std::string> simple_commands(std::string_view script);

}  // namespace muster::workloads
