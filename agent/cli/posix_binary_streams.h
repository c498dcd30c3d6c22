// Reading binary data from standard input, and writing it to standard output.
//
// A driver (POSIX files). Blocks. Never uses a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster::agent {

// All of standard input. Fails on a terminal, and beyond `bytes_max`.
[[nodiscard]] Result<std::string> read_binary_input(std::size_t bytes_max);
// Fails if standard output is a terminal or is closed. Call it before any file is opened.
[[nodiscard]] Status check_binary_output();
// Writes to standard output, and to the disk if that is a file. A closed pipe is an error.
[[nodiscard]] Status write_binary_output(std::string_view bytes);

}  // namespace muster::agent
